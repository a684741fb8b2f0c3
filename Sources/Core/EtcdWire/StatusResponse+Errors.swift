extension Etcdserverpb.StatusResponse {
    /// Among the `errors` of one of our members, and its answer to the calls that it refuses meanwhile.
    package static let diskStalled = "etcdserver: this member's disk does not answer; ask another member"
    /// Among the `errors` of one of our members.
    package static let diskNearlyFull = "etcdserver: this member's disk is nearly full"
    /// The answer of one of our members to all calls after another site has taken over. The call had no effect.
    package static let shutOut: String = "etcdserver: this member is shut out, because another site has taken over; see etcdctl site rejoin"
}
