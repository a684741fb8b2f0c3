import EtcdBase
import EtcdWire
import Membership
import Raft
import Replica
import Storage

/// The log that all members have agreed on: for each index the term of the entry and the hash of its content.
struct CommittedLog {
    private(set) var entries: [(term: Term, hash: UInt64)] = []
    /// The last membership change that any member has applied.
    var lastChange = LogIndex.zero

    var last: LogIndex { LogIndex(UInt64(entries.count)) }

    subscript(index: LogIndex) -> (term: Term, hash: UInt64)? {
        index == .zero || index > last ? nil : entries[Int(index.rawValue) - 1]
    }

    mutating func append(_ term: Term, _ hash: UInt64) { entries.append((term, hash)) }

    static func hash(_ entry: Entry) -> UInt64 {
        UInt64(CRC32C.checksum(entry.data.span)) << 32 | UInt64(entry.data.count) << 8 | UInt64(entry.kind.rawValue)
    }
}

/// Rules that hold independently of what the clients do. The witness checks more rules.
extension World {
    /// Reports what a member applied in its last turn, and compares it with what others applied.
    func applied(_ node: Node) {
        guard let applied = inspect(node.slot, { $0.appliedIndex }) else { return }
        var hasInstalled = false
        if let installed = node.installing, applied >= installed {
            node.installing = nil
            if node.reportedApplied < installed {
                observer?.installed(node.slot, index: installed, at: now)
                node.reportedApplied = installed
            }
            hasInstalled = true
        }
        while node.reportedApplied < applied, violations.isEmpty {
            let index = node.reportedApplied.next
            guard let entry = inspect(node.slot, { $0.appliedEntry(at: index) }) ?? nil else {
                return violate(.logMatching, "\(node.name) has applied up to \(applied), and has no entry \(index)")
            }
            apply(entry, node)
            node.reportedApplied = index
        }
        // Only now the observer knows the entries from which they come.
        if hasInstalled { reportUsers(of: node) }
    }

    func reportUsers(of node: Node) {
        guard let observer, let held = inspect(node.slot, { $0.users }) else { return }
        let users = HeldUsers(isEnabled: held.isEnabled, revision: held.revision, users: held.rows.users, roles: held.rows.roles)
        observer.holds(node.slot, users: users, at: held.index, now: now)
    }

    private func apply(_ entry: Entry, _ node: Node) {
        coverage.applied += 1
        let hash = CommittedLog.hash(entry)
        trace.mix(entry.index.rawValue ^ entry.term.rawValue << 40 ^ hash)
        guard profile.kind != .takeover else { return checkForked(entry, hash, node) }
        if entry.kind != .normal { committed.lastChange = max(committed.lastChange, entry.index) }
        if let known = committed[entry.index] {
            if known.term != entry.term || known.hash != hash {
                violate(.logMatching, "\(node.name) applies entry \(entry.index) of term \(entry.term), but others applied one of term \(known.term)")
            }
        } else if entry.index == committed.last.next {
            committed.append(entry.term, hash)
            checkDurable(entry, node)
        } else {
            violate(.logMatching, "\(node.name) applies entry \(entry.index), but \(committed.last) was the last")
        }
        observer?.applied(node.slot, entry, at: now)
    }

    /// An entry may be applied only when a majority of the voters, and this member, have it on disk.
    private func checkDurable(_ entry: Entry, _ node: Node) {
        func has(_ other: Node) -> Bool { other.durable.base >= entry.index || other.durable[entry.index] == entry.term }
        guard has(node) else { return violate(.durability, "\(node.name) applies entry \(entry.index), which is not on its disk") }
        // While members change, the voters differ from entry to entry.
        guard entry.index.rawValue > committed.lastChange.rawValue + 100, !awaitsSecondVoter else { return }
        let voters = node.status.members.filter { !$0.isLearner }
        let holders = voters.count { voter in slots[voter.id].map { has(nodes[$0]) } ?? false }
        guard holders * 2 > voters.count || voters.isEmpty else {
            return violate(.durability, "\(node.name) applies entry \(entry.index), which \(holders) of \(voters.count) voters have on disk")
        }
    }

    // MARK: At the end

    /// After all faults, when the clients are idle, all running members must hold the same.
    func checkConvergence() {
        let present = nodes.filter { $0.condition != .removed }
        for node in present {
            guard node.condition == .up else {
                if case .out = node.condition { continue }
                return violate(.liveness, "\(node.name) does not run at the end: \(node.condition)")
            }
        }
        let up = present.filter { $0.condition == .up }
        guard let leader = up.first(where: { $0.status.isLeader }) else {
            return violate(.liveness, "no leader at the end: \(up.map { "\($0.name) in term \($0.status.term)" }.joined(separator: ", "))")
        }
        for node in up {
            reportUsers(of: node)
            guard node.status.leader == leader.memberID else {
                return violate(.liveness, "\(node.name) follows \(name(of: node.status.leader)) at the end, but \(leader.name) leads")
            }
            let states = (node.reportedApplied, leader.reportedApplied)
            guard states.0 == states.1 else {
                return violate(.liveness, "\(node.name) has applied up to \(states.0) at the end, \(leader.name) up to \(states.1)")
            }
        }
    }
}
