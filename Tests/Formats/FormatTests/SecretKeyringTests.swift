import EtcdBase
import OpenPGP
import Testing

@Suite struct SecretKeyringTests {
    private typealias Samples = GnuPGSamples

    private static let secret = bytes("s3cret")
    private static let gzippedSecret = binary("H4sIAAAAAAACAys2Ti5KLQEAjtLx6wYAAAA=")
    private static let allKeys = [Samples.protectedKey, Samples.rsaKey, Samples.elgamalKey, Samples.curveKey, Samples.ocbKey].flatMap(binary)
    private static let values = [Samples.rsaAES128, Samples.rsaCAST5, Samples.elgamal3DES, Samples.curveAES256, Samples.curveSignedAndHidden]

    private static func binary(_ base64: String) -> [UInt8] { Base64.decode(bytes(base64)) ?? [] }

    private func base64(_ binary: [UInt8]) -> [UInt8] {
        var text = ByteBuffer()
        Base64.encode(binary, into: &text)
        return text.span.array
    }

    private func failure(_ keyring: [UInt8], _ value: [UInt8]) throws -> String {
        try #require(throws: OpenPGPError.self) { try SecretKeyring(keyring).decode(value) }.description
    }

    @Test(arguments: values) func `what gpg encrypts is decoded`(value: String) throws {
        #expect(try SecretKeyring(Self.allKeys).decode(bytes(value + "\r\n")) == Self.secret)
    }

    @Test func `chunks in OCB mode and gzip streams are joined`() throws {
        #expect(try SecretKeyring(Self.allKeys).decode(bytes(Samples.ocb)) == bytes("s3crets3crets3crets3cret"))
    }

    @Test func `an armored keyring is read however it was saved`() throws {
        let blocks = [("PUBLIC", Samples.publicKey), ("PRIVATE", Samples.rsaKey), ("PRIVATE", Samples.curveKey)].map { kind, key in
            "-----BEGIN PGP \(kind) KEY BLOCK-----\nComment: é\n\n\(key)\n=AAAA\n-----END PGP \(kind) KEY BLOCK-----"
        }
        let text = blocks.joined(separator: "\nSome words\n")
        let windows = text.replacing("\n", with: " \r\n  ")
        for file in [bytes(text), bytes("\u{FEFF}" + windows), utf16(windows, isLittleEndian: true)] {
            for value in [Samples.rsaAES128, Samples.curveAES256] { #expect(try SecretKeyring(file).decode(bytes(value)) == Self.secret) }
        }
        #expect(try failure(bytes(text).dropLast(50), []).contains("incomplete"))
    }

    @Test func `all forms of a packet's length are read`() throws {
        let keyring = try SecretKeyring(Self.allKeys)
        let body = [0x62, 200] + [UInt8](repeating: 0x61, count: 204) + Self.gzippedSecret
        let count = UInt8(body.count)
        let headers: [[UInt8]] = [
            [0xAC, count], [0xAD, 0, count], [0xAE, 0, 0, 0, count], [0xAF], [0xCB, 192, count - 192], [0xCB, 255, 0, 0, 0, count],
        ]
        let parts: [[UInt8]] = [[0xCB, 0xE7], Array(body[..<128]), [0xE0, body[128]], [count - 129], Array(body[129...])]
        for message in headers.map({ $0 + body }) + [Array(parts.joined())] { #expect(try keyring.decode(base64(message)) == Self.secret) }
    }

    @Test(arguments: [
        (Samples.protectedKey, "protected by a passphrase"), (Samples.publicKey, "no secret key"), (Samples.rsaKey, "which the keyring lacks"),
        ("", "not an OpenPGP keyring"), (String(Samples.curveKey.prefix(100)), "keyring is damaged"),
    ])
    func `a keyring that cannot decrypt says why`(keyring: String, message: String) throws {
        #expect(try failure(Self.binary(keyring), bytes(Samples.curveAES256)).contains(message))
    }

    @Test(arguments: [
        (Samples.forProtectedKey, "protected by a passphrase"), (Samples.withoutCheck, "integrity check"), (Samples.twofish, "--cipher-algo"),
        (Samples.oversized, "16 MiB"), ("hunter2!", "not an OpenPGP message"), ("", "not an OpenPGP message"), ("r2IAAAAAAHg=", "gzip"),
        (String(Samples.rsaAES128.prefix(100)), "value is damaged"),
    ])
    func `a value that cannot be decoded says why`(value: String, message: String) throws {
        let description = try failure(Self.allKeys, bytes(value))
        #expect(description.contains(message) && !description.contains("hunter2"))
    }

    @Test func `packets inside packets are bounded`() throws {
        let layers = Array(repeatElement([0xA3, 0] as [UInt8], count: 10_000).joined())
        #expect(try failure(Self.allKeys, base64(layers + [0xAF, 0x62, 0, 0, 0, 0, 0] + Self.gzippedSecret)).contains("damaged"))
    }

    @Test(arguments: [Samples.curveAES256, Samples.rsaCAST5, Samples.ocb])
    func `a change in the last bytes of a message fails the integrity check`(value: String) throws {
        let message = Self.binary(value)
        for place in message.indices.suffix(60) {
            var changed = message
            changed[place] ^= 1
            #expect(try failure(Self.allKeys, base64(changed)).contains("damaged"))
        }
    }

    @Test func `damage never gives another value`() throws {
        for (keyring, value) in [(Samples.rsaKey, Samples.rsaCAST5), (Samples.elgamalKey, Samples.elgamal3DES), (Samples.ocbKey, Samples.ocb)] {
            let intact = try SecretKeyring(Self.binary(keyring))
            let expected = try intact.decode(bytes(value))
            let results =
                damagedCopies(of: [Self.binary(value)], count: 400).map { try? intact.decode(base64($0)) }
                + damagedCopies(of: [Self.binary(keyring)], count: 400).map { try? SecretKeyring($0).decode(bytes(value)) }
            #expect(Set(results) == [nil, expected])
        }
    }
}
