/// Why a password cannot be stored.
package enum PasswordError: Error, Equatable, Sendable, CustomStringConvertible {
    /// The algorithm ignores what follows, so that a longer password would be weaker than it looks.
    case tooLong
    /// The C library takes the password for ended there.
    case hasZeroByte
    /// The C library does not have the algorithm, does not accept the cost, or has no random numbers.
    case notComputed

    package var description: String {
        switch self {
        // In the words of the library that etcd uses: clients get this text.
        case .tooLong: "bcrypt: password length exceeds \(PasswordHash.passwordBytesMax) bytes"
        case .hasZeroByte: "a password must not contain a zero byte"
        case .notComputed: "the system's crypt library cannot compute the hash of the password"
        }
    }
}
