import Auth
import Testing

@Suite struct PasswordTests {
    private let zeroSalt = [UInt8](repeating: 0, count: 16)

    /// Computed by the library that etcd uses.
    @Test(arguments: [
        ("secret", "/dCAsp4PpJoDgv6BeaLP6BKrXlBV1oi"), ("", "w74bL5gU7LSJClZClCa.Pkz14aTv/XO"), ("pÄssÿ", "7d.YVr4lTnoOX4u7fzrJ7I4X.4GnSBu"),
    ])
    func `a hash is the one that etcd computes`(password: String, hash: String) throws {
        let expected = Array("$2a$04$......................\(hash)".utf8)
        #expect(try PasswordHash.make(Array(password.utf8), cost: 4, salt: zeroSalt) == expected)
        #expect(PasswordHash.matches(Array(password.utf8), expected))
        #expect(!PasswordHash.matches(Array((password + "x").utf8), expected))
    }

    /// Bytes above 127 are where the versions `$2a$` and `$2b$` of the C library differ.
    @Test func `the hash of any bytes matches them alone, under every version`() throws {
        for password: [UInt8] in [[0xFF], [0xFF, 0xFF, 0xA3], [0x80] + Array("abc".utf8), [UInt8](repeating: 0xFF, count: 72)] {
            let hash = try PasswordHash.make(password, cost: 4)
            #expect(hash.starts(with: "$2a$04$".utf8) && hash.count == 60)
            for version in "aby".utf8 {
                var other = hash
                other[2] = version
                #expect(PasswordHash.matches(password, other))
                #expect(!PasswordHash.matches(password.dropLast() + [0x41], other))
            }
        }
    }

    @Test func `two hashes of a password have different salts`() throws {
        let password = Array("secret".utf8)
        #expect(try PasswordHash.make(password, cost: 4) != PasswordHash.make(password, cost: 4))
    }

    @Test func `a password that is too long or has a zero byte is refused`() throws {
        #expect(throws: PasswordError.tooLong) { try PasswordHash.make([UInt8](repeating: 65, count: 73), cost: 4) }
        #expect(PasswordError.tooLong.description == "bcrypt: password length exceeds 72 bytes")
        #expect(throws: PasswordError.hasZeroByte) { try PasswordHash.make([65, 0, 65], cost: 4) }
        // The C library would see an empty password here.
        let empty = try PasswordHash.make([], cost: 4)
        #expect(!PasswordHash.matches([0, 65], empty))
    }

    /// Old releases have cut long passwords, and their users still type all of them.
    @Test func `of a password that was stored by an old release only the first 72 bytes count`() throws {
        let long = [UInt8](repeating: 65, count: 100)
        #expect(PasswordHash.matches(long, try PasswordHash.make(Array(long.prefix(72)), cost: 4)))
    }

    @Test(arguments: [3, 32, -1, 1 << 40])
    func `a cost that the algorithm does not have is an error`(cost: Int) {
        #expect(throws: PasswordError.notComputed) { try PasswordHash.make([65], cost: cost) }
    }

    @Test(arguments: ["", "$2a$", "secret", "*0", "$2a$99$......................w74bL5gU7LSJClZClCa.Pkz14aTv/XO", "$1$salt$hash"])
    func `what is no hash matches nothing`(hash: String) {
        #expect(!PasswordHash.matches([], Array(hash.utf8)))
        #expect(!PasswordHash.matches(Array(hash.utf8), Array(hash.utf8)))
    }

    @Test func `a verified password is known for its stored hash alone`() {
        var verified = VerifiedPasswords()
        func isKnown(_ password: String, _ hash: String) -> Bool { verified.isKnown(Array(password.utf8), Array(hash.utf8)) }
        #expect(!isKnown("secret", "hash"))
        verified.remember(Array("secret".utf8), Array("hash".utf8))
        #expect(isKnown("secret", "hash"))
        #expect(!isKnown("secret", "hash2"))
        #expect(!isKnown("secret2", "hash"))
        #expect(!isKnown("hsecret", "has"))
    }

    @Test func `the number of passwords that are remembered is bounded, and those in use stay`() {
        var verified = VerifiedPasswords(countMax: 100)
        func isKnown(_ password: String) -> Bool { verified.isKnown(Array(password.utf8), [1]) }
        verified.remember(Array("used".utf8), [1])
        for number in 0..<1000 {
            verified.remember(Array("\(number)".utf8), [1])
            #expect(isKnown("used"))
        }
        let known = (0..<1000).filter { isKnown("\($0)") }
        #expect(known.count <= 200 && known.contains(999))
    }
}
