/// What other threads tell the member's first loop.
package enum MemberControl: Sendable {
    case ready
    case removed
    case rejoins
    /// The pod was terminated, and the cluster can do without this member.
    case mayStop
    case failed(String)
    /// A file that the member writes is no longer in its data directory.
    case lostFile(String)
    /// The last connection of one more client loop is closed.
    case drained
    /// The replica's thread has got to an `echo`.
    case alive
}
