import EtcdSystem
import Glibc

/// Why a file cannot be packed or unpacked, or a key cannot be used. It never contains a private key, even one that was given in place of a path.
package struct ArchiveError: Error, CustomStringConvertible {
    package let description: String
    /// The system's failure, if the content is not at fault.
    package private(set) var file: FileError?
    /// The content is encrypted and may be intact, but none of the identities opens it.
    package private(set) var lacksIdentity = false
    /// The content may be intact, and was not unpacked because its disk would have become full.
    package private(set) var lacksRoom = false

    init(_ message: String, lacksIdentity: Bool = false) {
        description = Self.withoutPrivateKeys(message)
        self.lacksIdentity = lacksIdentity
    }

    init(_ error: FileError) {
        self.init("\(error)")
        file = error
    }

    init(noRoomFor path: String, _ message: String) {
        self.init(message)
        (file, lacksRoom) = (FileError("write", path, code: ENOSPC), true)
    }

    private static func withoutPrivateKeys(_ message: String) -> String {
        let words = message.utf8.split(separator: UInt8(ascii: " "), omittingEmptySubsequences: false)
        return words.map { AgeKeyText.hasPrivateKey(Array($0)) ? "(a private key)" : String(decoding: $0, as: UTF8.self) }.joined(separator: " ")
    }
}
