import EtcdBase
import EtcdSystem

/// What a connection has of that which all share.
extension Connection {
    /// About what an idle connection without TLS costs, with the kernel's objects.
    static let bytesEach: Int = 8 << 10

    func held(of supply: SharedSupply) -> Int {
        switch supply {
        case .connections: host.connections
        case .streams: openStreams
        case .unreadBytes: unreadBytes
        case .unfinishedBytes: unfinishedBytes
        case .keptBytes: keptBytes
        }
    }

    /// `withSocketBuffers` costs a system call.
    func holder(of supply: SharedSupply, withSocketBuffers: Bool) -> Holder {
        let host: ObjectIdentifier = .init(host)
        switch supply {
        case .connections: return Holder(host: host, held: isReserved ? 0 : 1)
        case .streams, .keptBytes: return Holder(host: host, held: held(of: supply))
        case .unfinishedBytes: return Holder(host: host, held: unfinishedBytes, isStalled: pace?.input.isStalled == true)
        case .unreadBytes:
            // A health check has just connected, and holds no more than the buffers that every request needs.
            let isNew: Bool = server.loop.now - acceptedAt < server.limits.silenceMax && !isBehind
            let held: Int = unreadBytes + (withSocketBuffers && !isNew ? socketBytes : 0)
            return Holder(host: host, held: held, isStalled: pace?.output.isStalled == true)
        }
    }

    /// A client that waits for the server is not stalled.
    func updatePace() {
        let owesInput: Bool = !waits.contains(.receiving) && pacing.isEmpty && !hasBacklogOfCalls
        let (inputBytes, outputBytes): (Int, Int) = (owesInput ? unfinishedBytes : 0, isWaitingForReader ? unreadBytes : 0)
        guard inputBytes > 0 || outputBytes > 0 else { return pace = nil }
        let (patience, now): (Interval, Instant) = (server.limits.shortagePatience, server.loop.now)
        let pace: ConnectionPace = pace ?? ConnectionPace()
        pace.input.update(heldBytes: inputBytes, movedBytes: receivedBytes, patience: patience, now: now)
        pace.output.update(heldBytes: outputBytes, movedBytes: statistics?.acknowledgedBytes ?? writtenBytes, patience: patience, now: now)
        self.pace = pace
    }

    private var isWaitingForReader: Bool {
        guard blockedSince == nil else { return true }
        guard case .http2 = state else { return false }
        return isBehind && !waits.contains(.writing)
    }

    var occupant: Occupant {
        let isServed =
            switch state {
            case .sniffing, .closed: false
            case .http1(let session): session.isServed
            case .http2(let session): session.isServed
            case .webSocket: true
            }
        return Occupant(
            connections: host.connections, hasAsked: hasAsked, isServed: isServed,
            since: hasAsked ? max(lastReadAt, lastWrittenAt) : acceptedAt, isReserved: isReserved)
    }
}
