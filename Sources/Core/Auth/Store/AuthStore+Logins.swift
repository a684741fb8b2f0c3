import EtcdWire

/// How long a login holds: until its user is deleted or gets another password. Changes of other users, and of roles, do not end it.
///
/// The database does not say when a password was set. So a member knows that only for the changes that it has applied since it read the rows, and
/// recognises an earlier login by the mark of its password.
extension AuthStore {
    /// `revision`: at which the login was known to hold. `passwordMark`: the user's at that time; 0 if it is not known.
    package func holdsLogin(of name: RawSpan, revision: UInt64, passwordMark: UInt64 = 0) -> Bool {
        guard revision < self.revision else { return true }
        guard let position = users.position(of: name) else { return false }
        return revision >= users[position].passwordSince || passwordMark != 0 && passwordMark == users[position].passwordMark
    }

    /// Whether a signed token names another password than the user has. The greatest revision stands for a certificate, which has none.
    package func hasOtherPassword(_ name: RawSpan, revision: UInt64, than mark: UInt64) -> Bool {
        mark != 0 && revision != .max && mark != passwordMark(of: name)
    }

    /// The hash of the user's password, also while authentication is disabled. Empty if there is no such user, or no password.
    package func storedPassword(ofUser name: [UInt8]) -> [UInt8] { users.position(of: name).map { users[$0].row.password } ?? [] }

    /// Differs each time that a password is changed, because its hash has a new salt. 0: there is no such user, or no password.
    package func passwordMark(of name: RawSpan) -> UInt64 { users.position(of: name).map { users[$0].passwordMark } ?? 0 }

    /// FNV-1a, cut to what a number in JSON holds. Clients see it. Without the hash's 128 bits of salt it cannot confirm a guessed password.
    static func mark(of passwordHash: [UInt8]) -> UInt64 {
        guard !passwordHash.isEmpty else { return 0 }
        let sum: UInt64 = passwordHash.reduce(0xCBF2_9CE4_8422_2325) { ($0 ^ UInt64($1)) &* 0x100_0000_01B3 }
        return max(1, (sum ^ sum >> 52) & (1 << 52 - 1))
    }
}
