import Archives
import EtcdBase
import Testing

/// The keys were made for these tests, by age-keygen 1.1.1.
@Suite struct ArchiveTests {
    private static let secret = "AGE-SECRET-KEY-1KRMMT3XH9U79WAFR9FPFX6PXH38L2M9REF4J28Y079SKNXJEDZ8QDXCHFX"
    private static let recipient = "age12qtxda403zpnmj5ct9xu0082y6878nsu90vfuzryvhm8kjuleyjsey28ne"
    private static let otherSecret = "AGE-SECRET-KEY-1Q00HHJY2L5LU0JMNGLS6ZMVP76D7M2Y3A2N29RRYUPRZVL0CD96QXAQ92W"
    private static let otherRecipient = "age1594csgatadfqpk4zlmkcs2f6mhj4d6mhzxnqmh72ty9r8y9jygnqeltql4"
    /// By `zstd | age --armor`.
    private static let armored = """
        -----BEGIN AGE ENCRYPTED FILE-----
        YWdlLWVuY3J5cHRpb24ub3JnL3YxCi0+IFgyNTUxOSBQV2hGeGpCYzMvcWwyNlFo
        bkdrMFk4THBNdHR4eU01QVc5VVBwaEpvT1hRCkIyOXJ2NFptZW1mcDBqNUxKSEMz
        LzdxakIreW9OSWs3cGd2U0g4YnRCUzgKLS0tIGZZdU1pZUJDcTBzN2JBeHV1bENW
        STVHLzRIR1pmZGdnVHJ6d0NFYWRkVHMK5g8gPZhWFt4U10mXVDaSHGtGu8N/6jSo
        25mssoHSdEMbzaHpGW4KEs/ogKx1pLJfOvcc/gYb9NFKQbRiUyW5WUfJSlM=
        -----END AGE ENCRYPTED FILE-----

        """

    private func packing(compresses: Bool, to text: String = recipient) throws -> Packing {
        Packing(compresses: compresses, recipients: text.isEmpty ? [] : try AgeRecipient.parse(bytes(text), source: "keys"))
    }

    private func unpack(_ packed: [UInt8], with text: String = secret, bytesMax: Int = 1 << 20) throws(ArchiveError) -> [UInt8] {
        try Unpacking(identities: text.isEmpty ? [] : AgeIdentity.parse(bytes(text), source: "keys")).unpack(packed, bytesMax: bytesMax)
    }

    private func failure<Value>(_ body: () throws -> Value) -> String {
        do { return "no error, but \(try body())" } catch { return "\(error)" }
    }

    private func noise(_ count: Int) -> [UInt8] {
        var random = RandomSource(seed: 1)
        let block = (0..<4099).map { _ in UInt8(truncatingIfNeeded: random.next()) }
        return Array(repeatElement(block, count: count / block.count + 1).reduce(into: [], +=).prefix(count))
    }

    @Test(arguments: [0, 1, 65535, 65536, 65537, 131_072, 300_000]) func `what is packed comes back, at every edge of a chunk`(_ count: Int) throws {
        let content = noise(count)
        for (compresses, keys, suffix) in [(false, "", ""), (true, "", ".zst"), (false, Self.recipient, ".age"), (true, Self.recipient, ".zst.age")] {
            let packing = try packing(compresses: compresses, to: keys)
            let packed = try packing.pack(content)
            #expect(packing.suffix == suffix && Unpacking.isPacked(head: Array(packed.prefix(64))) != packing.isPlain)
            #expect(try unpack(packed) == content)
        }
    }

    @Test func `the armor of the original programs is read, also as Windows saves it`() throws {
        let saved = bytes("\u{FEFF}\r\n") + bytes(Self.armored).flatMap { $0 == 0x0A ? [0x0D, 0x0A] : [$0] }
        for text in [bytes(Self.armored), saved] { #expect(try unpack(text) == bytes("packed by the originals")) }
        #expect(failure { try unpack(bytes(Self.armored + "more")) }.contains("other text follows"))
    }

    @Test func `each recipient can decrypt, and nobody else`() throws {
        let both = try packing(compresses: false, to: Self.recipient + "\n" + Self.otherRecipient).pack([1])
        #expect(try unpack(both) == [1] && unpack(both, with: Self.otherSecret) == [1])
        let one = try packing(compresses: false).pack([1])
        #expect(try unpack(one, with: Self.otherSecret + "\n" + Self.secret) == [1])
        #expect(failure { try unpack(one, with: Self.otherSecret) }.contains("another key than that of the identity (\(Self.otherRecipient))"))
        #expect(failure { try unpack(one, with: "") }.contains("--identity FILE"))
    }

    @Test func `no changed byte and no cut goes unnoticed`() throws {
        let content = bytes("one two one two one two one two three")
        for (packed, magicBytes) in [(try packing(compresses: false).pack(content), 19), (try packing(compresses: true, to: "").pack(content), 4)] {
            for place in magicBytes..<packed.count {
                var changed = packed
                changed[place] ^= 4
                #expect((try? unpack(changed)) ?? content == content, "byte \(place)")
                #expect(failure { try unpack(Array(packed[..<place])) }.contains("truncated"), "cut at \(place)")
            }
            #expect(failure { try unpack(packed + [0]) }.contains("damaged"))
        }
    }

    @Test func `chunks cannot be cut off or exchanged`() throws {
        let (packed, chunk) = (try packing(compresses: false).pack(noise(3 << 16)), 65552)
        #expect(failure { try unpack(packed.dropLast(chunk)) }.contains("is truncated"))
        let chunks = Array(packed.suffix(3 * chunk))
        let exchanged = [packed.dropLast(3 * chunk), chunks[chunk..<2 * chunk], chunks[..<chunk], chunks[(2 * chunk)...]].reduce(into: [UInt8](), +=)
        #expect(failure { try unpack(exchanged) }.contains("altered, in chunk 1"))
    }

    @Test func `frames follow each other, and their size and window are bounded`() throws {
        let compressing = try packing(compresses: true, to: "")
        let skippable: [UInt8] = [0x50, 0x2A, 0x4D, 0x18, 2, 0, 0, 0, 9, 9]
        #expect(try unpack([skippable, compressing.pack([1]), compressing.pack([]), compressing.pack([2])].flatMap { $0 }) == [1, 2])
        #expect(failure { try unpack(compressing.pack(noise(1001)), bytesMax: 1000) }.contains("larger than 1000 bytes"))
        #expect(failure { try unpack([0x28, 0xB5, 0x2F, 0xFD, 0, 0x90, 1, 0, 0]) }.contains("window above 128 MiB"))
    }

    @Test func `content that is measured before it is kept comes back up to its limit`() throws {
        let content = [UInt8](repeating: 7, count: 9 << 20)
        let packed = try packing(compresses: true, to: "").pack(content)
        #expect(try unpack(packed, bytesMax: content.count) == content)
        #expect(failure { try unpack(packed, bytesMax: content.count - 1) }.contains("larger than \(content.count - 1) bytes"))
    }

    @Test func `key files are read as people save them`() throws {
        func variants(_ key: String) -> [[UInt8]] {
            let text = "# 上 made today\r\n\r\n  \"\(key)\"\u{A0} # ours\r\n"
            return [
                bytes(key), bytes(text), bytes("\u{FEFF}" + text), utf16(text, isLittleEndian: true), utf16(text, isLittleEndian: false),
                bytes("#\r\(key)\r"), bytes("Public key: \(Self.recipient)\n\(key)"),
            ]
        }
        for text in variants(Self.recipient) { #expect(try AgeRecipient.parse(text, source: "f").map(\.description) == [Self.recipient]) }
        for text in variants(Self.secret) { #expect(try AgeIdentity.parse(text, source: "f").map(\.recipient.description) == [Self.recipient]) }
    }

    @Test func `a wrong key is named by its line and kind, and a private key is never shown`() {
        let tail = String(Self.secret.suffix(40))
        let recipients = [
            ("# c\n\(Self.secret)\n", "f, line 2 has a private key"), (tail, "has no public key"), ("# only\n", "f has no public key"),
            ("ssh-ed25519 AAAA me@host", "an SSH key"), ("age1yubikey1" + String(repeating: "q", count: 59), "the key of a plugin"),
            (String(Self.recipient.dropLast()), "is not a valid public key"),
            ("age1" + String(repeating: "q", count: 52) + "5cu47z", "is not a valid public key"),
        ]
        for (text, expected) in recipients {
            let message = failure { try AgeRecipient.parse(bytes(text), source: "f") }
            #expect(message.contains(expected) && !message.uppercased().contains(tail))
        }
        let identities = [
            (Self.recipient, "only a public key"), (Self.secret + "Q", "the private key is not valid"), ("AGE-PLUGIN-YUBIKEY-1QQ", "a plugin"),
            (Self.armored, "is encrypted itself"), ("", "has no key"), (tail, "has no private key"),
        ]
        for (text, expected) in identities {
            let message = failure { try AgeIdentity.parse(bytes(text), source: "f") }
            #expect(message.contains(expected) && !message.uppercased().contains(tail))
        }
        #expect(failure { try AgeIdentity.load(path: Self.secret) }.hasPrefix("--identity has a private key itself"))
        #expect(!failure { try AgeRecipient.parse([], source: "--flag=\(Self.secret)") }.contains(tail))
    }

    @Test(arguments: [("scrypt c2FsdA 18", "with a passphrase"), ("ssh-ed25519 AAAA BBBB", "to an SSH key"), ("piv-p256 AAAA", "the type piv-p256")])
    func `a file for another kind of key says so`(_ stanza: String, _ expected: String) {
        #expect(failure { try unpack(bytes("age-encryption.org/v1\n-> \(stanza)\nAAAA\n--- AAAA\n")) }.contains(expected))
    }
}
