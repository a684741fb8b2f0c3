import EtcdBase
import EtcdSystem

/// Bounds and times of the peer protocol (limits.tsv, "peer").
package struct PeerLimits: Sendable {
    package var codec = PeerCodecLimits()

    /// `--raft-read-timeout`: a stream that is silent for so long is closed.
    package var readTimeout = Interval.seconds(5)
    /// `--raft-write-timeout`: a peer that reads nothing for so long is disconnected. Link heartbeats are sent three times in each read time-out.
    package var writeTimeout = Interval.seconds(5)
    /// A stream to a peer is closed when TCP has had no acknowledgement for so long, as behind a new firewall rule. Messages then go by POST, which
    /// uses connections in the other direction.
    package var acknowledgementTimeout = Interval.seconds(2)
    package var heartbeatInterval: Interval = .milliseconds(100)
    package var dialTimeout = Interval.seconds(5)
    /// Between two attempts to dial; doubled after each that fails, up to the second.
    package var redialDelay = Interval.milliseconds(100)
    package var redialDelayMax = Interval.seconds(1)

    /// Bytes that may wait in a stream to one peer.
    package var streamQueueBytesMax = 64 << 20
    package var pipelineQueueMax = 64
    package var pipelineConnectionsMax = 4

    package var probeInterval = Interval.seconds(4)
    /// A warning of a peer's wrong clock or slow link is repeated after so long.
    package var warningInterval = Interval.seconds(30)
    package var clockDifferenceMax = Interval.seconds(1)

    package var callTimeout = Interval.seconds(5)
    /// Questions of one kind that all others together have under way to one member. Each has a connection for one round trip. Two kinds come in
    /// bursts, renewals and questions for a time to live, and a member may accept only 256 connections of peers.
    package var callConnectionsMax: Int = 96
    /// limits.tsv, "/leases body".
    package var leaseRequestBytesMax = 64 << 10
    package var callResponseBytesMax = 100 << 20
    /// Number of senders that others know as members, and this one does not yet.
    package var remotesMax = 64
    /// Between two questions about such senders.
    package var inquiryInterval = Interval.milliseconds(500)
    /// Number of peers' requests that may wait for the replica.
    package var requestsMax = 4096

    /// The receiver has the whole database, makes it durable, imports it and reads everything in it. Beside this time it has a second for each
    /// `snapshotCheckBytes`. If its machine is gone, the system's keep-alive ends the connection earlier.
    package var snapshotAnswerTimeout = Interval.seconds(600)
    package var snapshotCheckBytes: Int64 = 4 << 20
    /// A transfer of a database is given up after so long without progress.
    package var snapshotStallTimeout = Interval.seconds(30)
    package var snapshotsReceivedMax = 4
    /// What a transfer leaves free on the disk, besides the room for the imported database, which takes as much as the received one or up to twice as
    /// much.
    package var snapshotReserveBytes = 32 << 20
    /// Of a raft message in a request of its own.
    package var pipelineBodyBytesMax = 128 << 20
    /// Of all such requests that are incomplete.
    package var receiveBufferBytesMax = 256 << 20
    /// Connections of other members, and of strangers.
    package var connectionsMax = 1024
    /// `HTTPLimits.sharedDescriptors`.
    package var sharedDescriptors: SharedDescriptors?

    package init() {}
}
