/// The leases that existed at each position of the log, against which `Witness` checks that answers about leases are linearizable.
struct LeaseHistory {
    /// Each set holds from its position until the position of the next one.
    private var states: [(position: Int, ids: Set<Int64>)] = [(0, [])]

    mutating func note(_ ids: Set<Int64>, at position: Int) { states.append((position, ids)) }

    /// Whether `condition` held for the leases at `floor` or at any later position.
    func held(since floor: Int, _ condition: (Set<Int64>) -> Bool) -> Bool {
        let first: Int = states.lastIndex { $0.position <= floor } ?? 0
        return states[first...].contains { condition($0.ids) }
    }
}
