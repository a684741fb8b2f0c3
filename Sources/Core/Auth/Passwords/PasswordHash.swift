import CCrypt
import CEtcdOpenSSL
import EtcdBase

/// Stored passwords, as etcd has them: hashes by bcrypt, such as `$2a$10$` with 53 characters behind it.
///
/// Computing one takes about 60 ms at the default cost 10, and twice as long for each further step: callers do it on a thread that
/// may wait.
package enum PasswordHash {
    /// Costs that the algorithm has.
    package static let costs = 4...31
    /// Longer passwords are refused (limits.tsv, "password length").
    package static let passwordBytesMax = 72
    package static let saltByteCount = 16

    /// The hash with a random salt.
    package static func make(_ password: [UInt8], cost: Int) throws(PasswordError) -> [UInt8] {
        var salt = [UInt8](repeating: 0, count: saltByteCount)
        let isFilled = unsafe salt.withUnsafeMutableBufferPointer { unsafe RAND_bytes($0.baseAddress, Int32($0.count)) == 1 }
        guard isFilled else { throw .notComputed }
        return try make(password, cost: cost, salt: salt)
    }

    /// The hash with a given salt, so that every member gets the same one: members before 3.5 put the password itself into the log.
    package static func make(_ password: [UInt8], cost: Int, salt: [UInt8]) throws(PasswordError) -> [UInt8] {
        precondition(salt.count == saltByteCount)
        guard password.count <= passwordBytesMax else { throw .tooLong }
        guard !password.contains(0) else { throw .hasZeroByte }
        guard costs.contains(cost), let settings = settings(cost: cost, salt), let hash = compute(password, settings) else {
            throw .notComputed
        }
        return etcdForm(hash)
    }

    /// Whether this is the password. The time that it takes does not depend on how much of the hash is the same.
    package static func matches(_ password: [UInt8], _ hash: [UInt8]) -> Bool {
        guard isHash(hash), !password.contains(0) else { return false }
        // Old releases have accepted longer passwords, and stored the hash of the beginning.
        guard let computed = compute(Array(password.prefix(passwordBytesMax)), libraryForm(hash)) else { return false }
        let expected = libraryForm(hash)
        guard computed.count == expected.count else { return false }
        return unsafe computed.withUnsafeBytes { a in
            unsafe expected.withUnsafeBytes { b in unsafe CRYPTO_memcmp(a.baseAddress, b.baseAddress, a.count) == 0 }
        }
    }

    /// The cost that the hash was computed with; nil if it is none.
    package static func cost(of hash: [UInt8]) -> Int? {
        guard isHash(hash) else { return nil }
        return Int(String(decoding: hash[4..<6], as: UTF8.self))
    }

    // MARK: Forms of a hash

    /// `$2`, a letter for the version, `$`, two digits for the cost, `$`, 22 characters of salt and 31 of hash.
    private static func isHash(_ hash: [UInt8]) -> Bool {
        hash.count == 60 && hash.starts(with: "$2".utf8) && "aby".utf8.contains(hash[2]) && hash[3] == UInt8(ascii: "$")
    }

    /// The version that etcd writes. With the C library's own `$2a$`, some passwords with bytes above 127 get other hashes than etcd's.
    private static func etcdForm(_ hash: [UInt8]) -> [UInt8] { withVersion("a", hash) }

    /// The version under which the C library computes what etcd does.
    private static func libraryForm(_ hash: [UInt8]) -> [UInt8] { withVersion("b", hash) }

    private static func withVersion(_ letter: Unicode.Scalar, _ hash: [UInt8]) -> [UInt8] {
        var hash = hash
        hash[2] = UInt8(ascii: letter)
        return hash
    }

    // MARK: The C library

    private static func settings(cost: Int, _ salt: [UInt8]) -> [UInt8]? {
        var text = [CChar](repeating: 0, count: Int(CRYPT_GENSALT_OUTPUT_SIZE))
        let isMade = unsafe salt.withUnsafeBytes { salt in
            unsafe crypt_gensalt_rn("$2b$", UInt(cost), salt.baseAddress, Int32(salt.count), &text, Int32(text.count)) != nil
        }
        return isMade ? text.prefix { $0 != 0 }.map { UInt8(truncatingIfNeeded: $0) } : nil
    }

    private static func compute(_ password: [UInt8], _ settings: [UInt8]) -> [UInt8]? {
        // The library wants this much memory, filled with zeros, and leaves no trace of the password in it.
        var memory = [UInt8](repeating: 0, count: MemoryLayout<crypt_data>.size)
        let password = (password + [0]).map { CChar(truncatingIfNeeded: $0) }
        let settings = (settings + [0]).map { CChar(truncatingIfNeeded: $0) }
        return unsafe memory.withUnsafeMutableBytes { memory in
            guard let hash = unsafe crypt_rn(password, settings, memory.baseAddress, Int32(memory.count)) else { return nil }
            return unsafe Array(String(cString: hash).utf8)
        }
    }
}
