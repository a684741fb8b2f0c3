import EtcdBase
import EtcdWire

/// Checks that no member goes back in time: after a start it answers nothing, not even a serializable read or a new watch, at a revision before the
/// last one that it had answered at.
struct RestartCheck {
    private var latest: [MemberID: Int64] = [:]
    /// What `latest` was at the member's last start.
    private var floors: [MemberID: (revision: Int64, since: Instant)] = [:]

    mutating func started(_ member: MemberID, at now: Instant) { floors[member] = latest[member].map { ($0, now) } }

    /// A tracked write that was first sent before the start, and is sent again, gets its first answer with the revision of that time.
    mutating func answered(_ operation: Operation, at now: Instant) throws(Violation) {
        switch operation.outcome {
        case .put, .deleteRange, .txn:
            let floor = operation.outcome?.header.flatMap { floors[MemberID($0.memberID)] }
            if let floor, operation.invoked < floor.since, operation.position != nil { return }
        default: break
        }
        try answered(operation.outcome?.header, at: now)
    }

    mutating func answered(_ header: Etcdserverpb.ResponseHeader?, at now: Instant) throws(Violation) {
        guard let header, header.revision > 0 else { return }
        let member = MemberID(header.memberID)
        if let floor = floors[member]?.revision, header.revision < floor {
            throw Violation(
                .durability, "member \(member.hex) answers at revision \(header.revision), and had answered at \(floor) before its start", at: now)
        }
        latest[member] = max(header.revision, latest[member] ?? 0)
    }
}

extension Outcome {
    /// Of the answers that show or change keys.
    var header: Etcdserverpb.ResponseHeader? {
        switch self {
        case .range(let response): response.header
        case .put(let response): response.header
        case .deleteRange(let response): response.header
        case .txn(let response): response.header
        case .hashKV(let response): response.header
        case .compact, .leaseGrant, .leaseRevoke, .leaseKeepAlive, .leaseTimeToLive, .leaseLeases, .memberList, .authenticate, .changeUsers, .failure,
            .unknown:
            nil
        }
    }
}
