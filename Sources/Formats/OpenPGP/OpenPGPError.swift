/// A keyring or a value that cannot be used. The message contains no part of either, other than the IDs of keys.
package struct OpenPGPError: Error, Equatable, CustomStringConvertible {
    package let description: String

    init(_ description: String) { self.description = description }

    static let recipe = "gzip -c | gpg --encrypt --recipient KEY | base64"

    /// One message for all that fails during decryption, so that it tells nothing about the plaintext or its padding.
    static let damagedValue = OpenPGPError("the encrypted value is damaged or incomplete; encrypt and store it again")
    static let damagedKeyring = OpenPGPError("the keyring is damaged or incomplete; export it again with gpg --export-secret-keys")

    static func unsupported(_ what: String, option: String) -> OpenPGPError {
        OpenPGPError("the value \(what), which is not supported; encrypt it again with gpg \(option)")
    }
}
