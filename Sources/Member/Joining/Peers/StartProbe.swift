import DataFiles
import EtcdBase
import EtcdNetwork
import EtcdSystem
import Histories
import MemberPages
import Membership
import Peer
import Raft
import Replica

/// Meets the peers of a member that has not started yet. It takes no part in Raft, and writes no file. The starting thread.
package struct StartProbe {
    let listeners: [Listener]
    let dialer: Dialer
    let limits: PeerLimits

    package init(listeners: [Listener], dialer: Dialer, limits: PeerLimits) {
        self.listeners = listeners
        self.dialer = dialer
        self.limits = limits
    }

    /// Answers dials, and dials the members of `list`, until `isOver`. That gets what was met since its last call.
    func run(
        as identity: PeerIdentity, _ list: PeerList, among members: [MemberRecord], in directory: DataDirectory,
        until isOver: ([Encounter], Instant) -> Bool
    ) throws {
        let loop = try EventLoop()
        // Programs that read the log take the transport's lines for those of a member that runs.
        let quiet = Logger(level: .error)
        let witness = Witness(members, KnownDirectories(directory.member, logger: quiet))
        let transport = PeerTransport(
            loop: loop, identity: identity, limits: limits, dialer: dialer, snapshotDirectory: directory.snap, delegate: witness, logger: quiet,
            metrics: MetricsRegistry())
        defer { withExtendedLifetime(witness) { transport.close() } }
        transport.update(list)
        for listener in listeners {
            try listener.listen()
            try transport.serve(listener)
        }
        while !isOver(exchange(&witness.encounters, with: []), Clock.now) {
            loop.pause(.milliseconds(20))
            for request in exchange(&witness.requests, with: []) { transport.answer(request.token, .status(503, "this member has not started yet")) }
        }
    }

    private final class Witness: PeerTransportDelegate {
        var encounters: [Encounter] = []
        var requests: [PeerRequest] = []
        let membersJSON: Bytes
        let versionJSON: Bytes = ReplicaStatus().versionJSON
        private let directories: KnownDirectories

        init(_ members: [MemberRecord], _ directories: KnownDirectories) {
            membersJSON = Bytes("[" + members.map(\.json).joined(separator: ",") + "]\n")
            self.directories = directories
        }

        func met(_ encounter: Encounter) { encounters.append(encounter) }
        func requested(_ request: PeerRequest) { requests.append(request) }
        func incarnation(of id: MemberID) -> UInt64? { directories.number(of: id) }
        func objection(toSnapshot message: Message) -> String? { "this member has not started yet" }

        // Raft repeats what is lost.
        func received(_ messages: [Message]) {}
        func received(snapshot message: Message, _ file: SnapshotFile) {}
        func unreachable(_ id: MemberID) {}
        func snapshotSent(to id: MemberID, succeeded: Bool) {}
        func answered(_ call: UInt64, _ answer: PeerAnswer) {}
    }
}
