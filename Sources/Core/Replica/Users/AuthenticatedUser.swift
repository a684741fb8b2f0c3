import EtcdBase

/// A user who has proved the name, as the header of the request's log entry says it.
struct AuthenticatedUser {
    var name: Bytes
    /// The revision of the users and roles at which the proof was accepted.
    var authRevision: UInt64
}
