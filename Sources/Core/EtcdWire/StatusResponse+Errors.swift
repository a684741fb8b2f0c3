extension Etcdserverpb.StatusResponse {
    /// Among the `errors` of one of our members, and its answer to the calls that it refuses meanwhile.
    package static let diskStalled = "etcdserver: this member's disk does not answer; ask another member"
    /// Among the `errors` of one of our members.
    package static let diskNearlyFull = "etcdserver: this member's disk is nearly full"
}
