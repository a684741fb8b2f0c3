import EtcdBase

/// Finds the keys in a text as people save or paste it: with any line ends, comments, blank lines and quotes, and with several keys in a line.
/// It does not check them.
enum AgeKeyText {
    struct Word {
        /// In lower case, with `?` for what is not printable ASCII.
        let bytes: [UInt8]
        /// The source and the line, for messages.
        let place: String

        func begins(_ prefix: String) -> Bool { bytes.starts(with: prefix.utf8) }
    }

    static let bytesMax = 256 << 10
    static let privatePrefix = "age-secret-key-"

    static func words(_ text: [UInt8], source: String) throws(ArchiveError) -> [Word] {
        guard text.count <= bytesMax else { throw tooLarge(source) }
        let utf8: [UInt8]
        do { utf8 = try TextEncoding.utf8(ofFile: text) } catch { throw ArchiveError("\(source): \(error)") }
        let lines = ascii(utf8).split(separator: 0x0A, omittingEmptySubsequences: false)
        let isOneLine = lines.count { !$0.isEmpty } == 1
        var words: [Word] = []
        for (index, line) in lines.enumerated() {
            var line = line.prefix { $0 != UInt8(ascii: "#") }.drop { $0 == 0x20 }
            // So age-keygen shows a recipient.
            if line.starts(with: "public key:".utf8) { line = line.dropFirst(11) }
            words += line.split(separator: 0x20).map { Word(bytes: Array($0), place: isOneLine ? source : "\(source), line \(index + 1)") }
        }
        return words
    }

    static func tooLarge(_ source: String) -> ArchiveError {
        ArchiveError("\(source) is larger than \(bytesMax >> 10) KiB, which is the limit for a key file; check the path")
    }

    /// Also one that has lost its first letters.
    static func hasPrivateKey(_ bytes: [UInt8]) -> Bool {
        let text = bytes.map(lowercased)
        return ["secret-key-1", "secret-key-pq-1"].contains { mark in
            text.indices.contains { text.count - $0 > 32 && text[$0...].starts(with: mark.utf8) }
        }
    }

    /// Why a key of a kind that `age` has beside X25519 cannot be used; nil for other words.
    static func otherKind(_ word: Word) -> String? {
        if word.begins("ssh-") || word.begins("sk-ssh-") || word.begins("ecdsa-sha2-") { return "an SSH key" }
        if word.begins("-----begin") { return "a key of SSH, OpenSSL or PGP" }
        if word.begins("age1pq1") || word.begins(privatePrefix + "pq-") { return "a post-quantum key" }
        // Bech32 has no digit 1, so a second one ends a plugin's name. In a text as long as an ordinary key it is a typing error.
        let namesPlugin = word.begins("age1") && word.bytes.count > 64 && word.bytes.dropFirst(4).contains(UInt8(ascii: "1"))
        return namesPlugin || word.begins("age-plugin-") ? "the key of a plugin" : nil
    }

    /// Lower case, with line feeds for line ends and spaces for all that separates keys.
    private static func ascii(_ text: [UInt8]) -> [UInt8] {
        var (bytes, previous) = ([UInt8](), UInt32(0))
        for scalar in String(decoding: text, as: UTF8.self).unicodeScalars.lazy.map(\.value) {
            switch scalar {
            case 0x0A where previous == 0x0D: break
            case 0x0A, 0x0D: bytes.append(0x0A)
            case 0x09, 0x1A, 0x22, 0x27, 0x2C, 0xA0, 0x200B, 0x2018...0x201D, 0xFEFF: bytes.append(0x20)
            case 0x20..<0x7F: bytes.append(lowercased(UInt8(scalar)))
            default: bytes.append(UInt8(ascii: "?"))
            }
            previous = scalar
        }
        return bytes
    }

    private static func lowercased(_ byte: UInt8) -> UInt8 { (0x41...0x5A).contains(byte) ? byte | 0x20 : byte }
}
