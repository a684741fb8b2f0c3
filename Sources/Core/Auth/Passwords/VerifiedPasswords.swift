import CEtcdOpenSSL
import EtcdBase

/// Remembers which passwords were found to be right, so that signing in again takes microseconds instead of the time that the hash of a
/// password is meant to take.
///
/// It keeps neither passwords nor hashes of theirs that could be used elsewhere: only keyed hashes, under a random key that never leaves the
/// process. They cover the stored hash too, so that nothing has to be removed when a password is changed. Has one owner.
package struct VerifiedPasswords {
    /// Drawn with the first password: a member without users does not load the cryptographic library's parts.
    private var key: [UInt8] = []
    /// When `recent` is full it becomes `older`, whose entries are forgotten unless they have been used meanwhile.
    private var recent: Set<[UInt8]> = []
    private var older: Set<[UInt8]> = []
    private let countMax: Int

    /// Remembers at least the last `countMax` passwords, and at most twice as many, with about 100 bytes for each.
    package init(countMax: Int = 10_000) { self.countMax = countMax }

    private mutating func drawKey() {
        key = [UInt8](repeating: 0, count: 32)
        let isFilled = unsafe key.withUnsafeMutableBufferPointer { unsafe RAND_bytes($0.baseAddress, Int32($0.count)) == 1 }
        precondition(isFilled, "the system has no random numbers")
    }

    /// Whether the password is known to match the stored hash. False says nothing about it.
    package mutating func isKnown(_ password: [UInt8], _ hash: [UInt8]) -> Bool {
        let mark = mark(password, hash)
        if recent.contains(mark) { return true }
        guard older.contains(mark) else { return false }
        insert(mark)
        return true
    }

    /// Only after `PasswordHash.matches` has said so.
    package mutating func remember(_ password: [UInt8], _ hash: [UInt8]) { insert(mark(password, hash)) }

    private mutating func insert(_ mark: [UInt8]) {
        if recent.count >= countMax {
            older = recent
            recent = []
        }
        recent.insert(mark)
    }

    /// The hash has no zero byte, so that the zero byte between the two shows where the password begins.
    private mutating func mark(_ password: [UInt8], _ hash: [UInt8]) -> [UInt8] {
        if key.isEmpty { drawKey() }
        let message = hash + [0] + password
        var mark = [UInt8](repeating: 0, count: 32)
        var count: UInt32 = 0
        let result = unsafe HMAC(EVP_sha256(), key, Int32(key.count), message, message.count, &mark, &count)
        precondition(unsafe result != nil && count == 32, "the cryptographic library has no SHA-256")
        return mark
    }
}
