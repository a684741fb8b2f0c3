import EtcdPlatform

/// Why a file cannot be packed or unpacked, or a key cannot be used. It never contains a private key, even one that was given in place of a path.
package struct ArchiveError: Error, CustomStringConvertible {
    package let description: String
    /// The system's failure, if the content is not at fault.
    package private(set) var file: FileError?
    /// The content is encrypted and may be intact, but none of the identities opens it.
    package private(set) var lacksIdentity = false

    init(_ message: String, lacksIdentity: Bool = false) {
        description = Self.withoutPrivateKeys(message)
        self.lacksIdentity = lacksIdentity
    }

    init(_ error: FileError) {
        self.init("\(error)")
        file = error
    }

    private static func withoutPrivateKeys(_ message: String) -> String {
        let words = message.utf8.split(separator: UInt8(ascii: " "), omittingEmptySubsequences: false)
        return words.map { AgeKeyText.hasPrivateKey(Array($0)) ? "(a private key)" : String(decoding: $0, as: UTF8.self) }.joined(separator: " ")
    }
}
