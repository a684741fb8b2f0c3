import EtcdBase
import Raft

/// The effect of the applied entries, as far as Raft and the rules depend on it.
struct ModelStore {
    struct Takeover: Hashable {
        var position: LogPosition
        var voters: [MemberID]
        var isConfirmed: Bool = false
    }

    /// The entry by which the newcomer says that it has started.
    static let announcement: Bytes = Bytes("started")

    var applied: LogPosition = .zero
    var confState: ConfState = ConfState()
    var lastChange: LogIndex = .zero
    var newcomer: MemberID = .zero
    var writes: [Bytes] = []
    var takeovers: [Takeover] = []

    /// A history is named by the term of the takeover that began it. The first is zero.
    var history: Term { takeovers.last?.position.term ?? .zero }

    /// After a takeover, only its voters hear each other.
    func admits(_ peer: MemberID) -> Bool { takeovers.last?.voters.contains(peer) ?? true }

    mutating func apply(_ entry: Entry, to node: inout RaftNode) {
        applied = LogPosition(index: entry.index, term: entry.term)
        if let change = entry.change {
            apply(change, to: &node)
        } else if entry.isFence {
            for position in takeovers.indices { takeovers[position].isConfirmed = true }
        } else if entry.data == Self.announcement {
            newcomer = .zero
        } else {
            writes.append(entry.data)
        }
    }

    private mutating func apply(_ change: ConfigurationChange, to node: inout RaftNode) {
        if !change.isTakeover {
            _ = try? node.applyConfigurationChange(change)
        } else if node.applyTakeover(voters: change.takeoverVoters, at: applied.index) {
            takeovers.append(Takeover(position: applied, voters: change.takeoverVoters))
        }
        let after: ConfState = node.confState
        let member: MemberID = change.isJoint ? .zero : change.changes.first?.member ?? .zero
        if after.voters != confState.voters { newcomer = confState.voters.count == 1 && !confState.contains(member) ? member : .zero }
        (confState, lastChange) = (after, applied.index)
    }
}

extension Entry {
    var isFence: Bool { kind == .normal && data.isEmpty }
    var change: ConfigurationChange? { kind == .normal ? nil : try? ConfigurationChange(decoding: data, kind: kind) }
}

extension ConfigurationChange {
    init(from old: [MemberID], to new: [MemberID]) {
        let additions: [Single] = new.filter { !old.contains($0) }.map { Single(.addVoter, $0) }
        let removals: [Single] = old.filter { !new.contains($0) }.map { Single(.removeMember, $0) }
        self.init(transition: .jointImplicit, additions + removals)
    }

    /// The context of a takeover has one byte for each voter.
    init(takeoverBy voters: [MemberID]) { self.init(takeover: Bytes(voters.map { UInt8($0.rawValue) })) }

    var takeoverVoters: [MemberID] { context.array.map { MemberID(UInt64($0)) } }
}
