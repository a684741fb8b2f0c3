/// A computation with a password. It is meant to take long, so that it must not keep the replica's thread busy.
package struct PasswordWork: Sendable {
    package enum Task: Sendable {
        /// The hash under which the password is stored.
        case hash(password: [UInt8])
        /// The same for a user who has the `stored` hash. The result is `unchanged` if that is a hash of this password already.
        case change(password: [UInt8], stored: [UInt8])
        /// Whether this is the password that was stored as `hash`.
        case compare(password: [UInt8], hash: [UInt8])
        /// A signed token for the user, if the member gives out such tokens.
        case sign(user: [UInt8], authRevision: UInt64, passwordMark: UInt64)
    }

    package var id: UInt64
    package var task: Task

    package init(id: UInt64, task: Task) {
        self.id = id
        self.task = task
    }
}

package enum PasswordResult: Sendable {
    case hashed([UInt8])
    case unchanged
    /// The password is right. `tokenPrefix`: random letters for the token, or nothing if the member signs its tokens.
    case matches(tokenPrefix: String)
    case differs
    case signed(token: String)
    /// The text is for the client.
    case failed(String)
    /// Too many computations wait already.
    case refused
}
