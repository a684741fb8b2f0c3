import EtcdBase

/// What a watch does not see: the users, roles and leases that a cluster had, and from when to when it is known to have had them.
///
/// `from` comes after `until` if the cluster changed while it was asked. Then it tells only that the users were these at some time since `until`.
package struct SteadyState: Equatable, Sendable {
    package struct Point: Equatable, Sendable {
        /// Since 1970.
        package var milliseconds: Int64
        package var revision: Int64

        package init(milliseconds: Int64, revision: Int64) { (self.milliseconds, self.revision) = (milliseconds, revision) }
    }

    package var from: Point
    package var until: Point
    /// Changes whenever users or roles do; 0 if it is unknown.
    package var users: Int64
    /// The checksum of the list of leases; 0 if it is unknown.
    package var leases: Int64

    package init(from: Point, until: Point, users: Int64, leases: Int64) {
        (self.from, self.until, self.users, self.leases) = (from, until, users, leases)
    }

    package static func users(revision: UInt64, isEnabled: Bool) -> Int64 { Int64(truncatingIfNeeded: max(1, revision) &* 2 &+ (isEnabled ? 1 : 0)) }

    /// Of the granted TTLs by the ids of their leases, and never 0.
    package static func checksum(ofLeases leases: [Int64: Int64]) -> Int64 {
        var bytes = ByteBuffer()
        ChangeRecords.append(.leases, ChangeRecords.numbers(ofLeases: leases), to: &bytes)
        return Int64(CRC32C.checksum(bytes.span)) + 1
    }

    package var isSettled: Bool { from.revision <= until.revision }

    /// As a record holds them.
    package var numbers: [Int64] { [from.milliseconds, from.revision, until.milliseconds, until.revision, users, leases] }
}

/// Decides which leases a replayed snapshot gets, and whether they and its users are known to be those of the point that was asked for. Pure functions.
package struct RecordedStates {
    package enum Goal: Equatable {
        /// Any state that the cluster had at the last revision.
        case revision
        case milliseconds(Int64)
        case newest
    }

    package struct Finding: Equatable {
        /// The granted TTLs by their ids; nil for those of the snapshot.
        package var leases: [Int64: Int64]?
        package var hasExactUsers = true
        package var hasExactLeases = true
        /// When the cluster last had these users and leases, if later revisions were recorded and nothing else is known.
        package var lastSeenMilliseconds: Int64?
    }

    package var states: [SteadyState] = []
    /// By their checksums.
    private var lists: [Int64: [Int64: Int64]] = [:]

    package init() {}

    package mutating func add(leases: [Int64: Int64]) { lists[SteadyState.checksum(ofLeases: leases)] = leases }

    /// `users` are those of the snapshot, whose revision is `base`. Their number only grows, so they are right if they are the same at a later point.
    package func finding(for goal: Goal, at revision: Int64, base: Int64, users: Int64) -> Finding {
        let ordered = states.ordered { $0.until.milliseconds < $1.until.milliseconds }
        var (later, time) = (ordered.filter { $0.until.revision >= revision }, Int64.max)
        switch goal {
        case .revision: break
        case .newest: later = later.suffix(1)
        case .milliseconds(let limit): (later, time) = (later.filter { $0.until.milliseconds > limit }, limit)
        }
        func hasBegun(_ state: SteadyState) -> Bool {
            min(state.from.revision, state.until.revision) <= revision && state.from.milliseconds <= time && lists[state.leases] != nil
        }
        let covering = later.filter { $0.isSettled && hasBegun($0) }
        if let state = covering.last(where: { $0.users == users }) { return Finding(leases: lists[state.leases]) }
        if revision == base, goal == .revision || goal == .newest && later.isEmpty { return Finding() }
        if let state = covering.last { return Finding(leases: lists[state.leases], hasExactUsers: false) }
        let nearest = ordered.last { $0.until.revision >= base && hasBegun($0) }
        if later.isEmpty, let nearest, nearest == ordered.last, nearest.users == users {
            return Finding(
                leases: lists[nearest.leases], hasExactUsers: false, hasExactLeases: false, lastSeenMilliseconds: nearest.until.milliseconds)
        }
        // After a time with unknown users, the same number may be that of others.
        let hasExactUsers: Bool = later.prefix { $0.users != 0 }.contains { $0.users == users }
        return Finding(leases: nearest.flatMap { lists[$0.leases] }, hasExactUsers: hasExactUsers, hasExactLeases: false)
    }
}
