import EtcdBase
import EtcdWire

/// Checks that no member goes back in time: after a start it answers nothing, not even a serializable read or a new watch, at a revision before the
/// last one that it had answered at.
struct RestartCheck {
    private var latest: [MemberID: Int64] = [:]
    /// What `latest` was at the member's last start.
    private var floors: [MemberID: Int64] = [:]

    mutating func started(_ member: MemberID) { floors[member] = latest[member] }

    mutating func answered(_ header: Etcdserverpb.ResponseHeader?, at now: Instant) throws(Violation) {
        guard let header, header.revision > 0 else { return }
        let member = MemberID(header.memberID)
        if let floor = floors[member], header.revision < floor {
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
