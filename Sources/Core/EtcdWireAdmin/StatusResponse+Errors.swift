import EtcdWireCore

extension Etcdserverpb.StatusResponse {
    /// Among the `errors` of one of our members, and its answer to the calls that it refuses meanwhile.
    package static let diskStalled = "etcdserver: this member's disk does not answer; ask another member"
    /// Among the `errors` of one of our members.
    package static let diskNearlyFull = "etcdserver: this member's disk is nearly full"
    /// The beginning of an entry in the `errors` of one of our members. A description of the other side follows.
    package static let splitBrain: String = "etcdserver: split brain: "
    /// The answer of one of our members to all calls after another site has taken over. The call had no effect.
    package static let shutOut: String = "etcdserver: this member is shut out, because another site has taken over; see etcdctl site rejoin"
    /// The same after any other history has prevailed.
    package static let fenced: String = "etcdserver: this member is fenced, because another history of its cluster goes on; its log says what to do"
    package static let notCaughtUp: String = "etcdserver: this member has not caught up with its cluster yet; ask another member"
    package static let databaseLost: String =
        "etcdserver: this member has lost its database and waits for a copy from the leader; ask another member"
    package static let otherOrigin: String = "etcdserver: this member began with other data than the other members; its log says what to do"
    package static let dataContested: String =
        "etcdserver: this member's data differs from that of another, and no majority is there to decide; its log says more"
    /// The answers of a member whose status keeps it from serving. The call had no effect, and another member may take it.
    package static let refusals: Set<String> = [shutOut, fenced, notCaughtUp, databaseLost, otherOrigin, dataContested]
}
