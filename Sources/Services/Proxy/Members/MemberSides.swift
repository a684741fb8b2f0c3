import EtcdClientCore
import EtcdWire

/// Decides which endpoints lead to a stranger: a process at a member's address that works in another cluster, such as one that was founded or
/// forced there. Its answers look healthy, so only the other members can show that it is not one of them. Does no I/O.
struct MemberSides {
    /// Members of one working cluster soon name the same.
    struct Side: Hashable {
        /// Zero if the member does not tell.
        var cluster: UInt64
        var leader: UInt64

        func isOfOtherCluster(than other: Side) -> Bool { cluster != other.cluster && cluster != 0 && other.cluster != 0 }
        func agrees(with other: Side) -> Bool { leader == other.leader && !isOfOtherCluster(than: other) }
    }

    private(set) var strangers: Set<Endpoint> = []
    /// The strangers that the latest answers contradict. A stranger is not among them while the other members elect a leader.
    private(set) var contradicted: Set<Endpoint> = []
    /// Of the endpoints that answer; nil while one has no leader, or does not tell.
    private var sides: [Endpoint: Side?] = [:]
    /// A later answer of another member has agreed with these processes. If one names another leader now, it has only heard of an election
    /// earlier or later.
    private var confirmed: Set<Endpoint> = []
    /// Its owner tells it each answer before `note` or `forget`.
    var histories: KnownHistories = KnownHistories()
    /// The members at the time when a leader had lost its log. Its lists lack them, although nobody has removed them. The owner takes out those that
    /// a later list has.
    var leftBehind: Set<Endpoint> = []
    /// The log index that each endpoint has told last.
    private var indexes: [Endpoint: UInt64] = [:]

    mutating func note(index: UInt64, of endpoint: Endpoint, leads: Bool, among members: [Endpoint]) {
        guard index != 0, leads || index > indexes[endpoint] ?? 0 else { return }
        if let earlier = indexes.updateValue(index, forKey: endpoint), index < earlier { leftBehind.formUnion(members) }
    }

    /// Whether an endpoint that the cluster's list lacks has to be asked further, because it may have the cluster's data.
    func mayReturn(_ endpoint: Endpoint) -> Bool { leftBehind.contains(endpoint) && !histories.isOutdated(endpoint.text) }

    mutating func note(_ side: Side?, of endpoint: Endpoint) {
        sides[endpoint] = .some(side)
        for (other, theirs) in sides where other != endpoint {
            if let side, theirs?.agrees(with: side) == true { confirmed.insert(other) }
        }
        judge()
    }

    /// The endpoint does not answer, or is no longer a member's.
    mutating func forget(_ endpoint: Endpoint) {
        sides[endpoint] = nil
        confirmed.remove(endpoint)
        strangers.remove(endpoint)
        judge()
    }

    /// Another process may answer there now.
    mutating func noteConnection(to endpoint: Endpoint) {
        confirmed.remove(endpoint)
        if sides[endpoint] != nil { sides[endpoint] = .some(nil) }
    }

    private mutating func judge() {
        // However many they are.
        let outdated: Set<Endpoint> = Set(sides.keys.filter { histories.isOutdated($0.text) })
        let named: [Endpoint: Side] = sides.compactMapValues { $0 }.filter { !outdated.contains($0.key) }
        strangers.formUnion(outdated)
        contradicted = outdated
        func size(of side: Side) -> Int { named.values.count(where: side.agrees) }
        for (endpoint, side) in named {
            let rivals: [Side] = named.values.filter { !$0.agrees(with: side) }
            let larger: [Side] = rivals.filter { size(of: $0) > size(of: side) }
            if size(of: side) > 1, rivals.allSatisfy({ size(of: $0) < size(of: side) }) {
                strangers.remove(endpoint)
            } else if larger.contains(where: { !confirmed.contains(endpoint) || $0.isOfOtherCluster(than: side) }) {
                strangers.insert(endpoint)
                contradicted.insert(endpoint)
            }
        }
        // A stranger stays one while the others elect a leader. When they are all gone, it may be the cluster that an operator has forced.
        if sides.keys.allSatisfy(strangers.contains) { strangers = outdated }
    }
}
