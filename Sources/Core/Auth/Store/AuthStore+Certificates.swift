import EtcdBase

/// The name of a user whom `etcd-admin add-application` has made for one certificate: APPLICATION.CA-ID.RANDOM.
package enum CertificateUserName {
    /// Each of the two suffixes has a dot and eight hexadecimal digits.
    package static let suffixCount: Int = 18

    package static func hasForm(_ name: [UInt8]) -> Bool {
        guard name.count > suffixCount else { return false }
        return name.suffix(suffixCount).enumerated().allSatisfy { place, byte in
            place % 9 == 0 ? byte == UInt8(ascii: ".") : Character(Unicode.Scalar(byte)).isHexDigit
        }
    }
}

extension AuthStore {
    package func hasUser(_ name: RawSpan) -> Bool { users.position(of: name) != nil }

    /// Deleting such a user revokes its certificate. As in etcd, any other certificate counts as a login even without a user.
    package func isRevoked(_ name: RawSpan) -> Bool { !hasUser(name) && CertificateUserName.hasForm(name.array) }
}
