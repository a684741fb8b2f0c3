/// What this member's v2 store has done since the process began (metrics.tsv, `etcd_debugging_store_…`). Unlike `V2Statistics`, this is no part of the
/// store: it goes on counting when the leader's store takes this one's place.
package struct V2Activity: Sendable {
    package struct Count: Sendable {
        package var total: UInt64 = 0
        package var failed: UInt64 = 0

        fileprivate mutating func add(succeeded: Bool) {
            total &+= 1
            if !succeeded { failed &+= 1 }
        }
    }

    package private(set) var reads = Count()
    package private(set) var recursiveReads = Count()
    /// By operation.
    private var counts = [Count](repeating: Count(), count: V2Statistics.Operation.allCases.count)
    package internal(set) var expired: UInt64 = 0
    package internal(set) var watches: UInt64 = 0

    package init() {}

    mutating func countRead(isRecursive: Bool, succeeded: Bool) {
        if isRecursive { recursiveReads.add(succeeded: succeeded) } else { reads.add(succeeded: succeeded) }
    }

    mutating func countWrite(_ operation: V2Statistics.Operation, succeeded: Bool) { counts[operation.rawValue].add(succeeded: succeeded) }

    /// By the name of the action.
    package var writes: [(action: String, count: Count)] {
        V2Statistics.Operation.allCases.filter { $0 != .get }.map { ("\($0)", counts[$0.rawValue]) }
    }
}
