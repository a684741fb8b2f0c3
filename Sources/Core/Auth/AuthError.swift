import EtcdWire

/// Why a request about users, or one that needs permissions, is refused.
package enum AuthError: Error, Equatable, Sendable {
    case refused(GRPCError)
    /// A password was given for a user who has none. etcd has no status of its own for this (errors.tsv, "auth.ErrNoPasswordUser").
    case noPasswordUser
}
