import EtcdBase

/// The tokens that logins have given out, as this member knows them (limits.tsv, "simple token length").
///
/// Every member learns a token when it applies the login's log entry, and forgets it on its own after some time without use. Tokens are
/// not stored: after a restart their users log in again. Owned by the replica's thread.
package struct SimpleTokens: Sendable {
    private struct Login: Sendable {
        var user: Bytes
        var deadline: Instant
    }

    /// How long a token lives after its last use.
    private let lifetime: Interval
    /// By the letters of the token.
    private var logins: [Bytes: Login] = [:]
    /// The number of tokens at which the expired ones are removed.
    private var sweepCount = SimpleTokens.sweepCountMin

    private static let sweepCountMin = 1024

    package init(lifetime: Interval) { self.lifetime = lifetime }

    package var count: Int { logins.count }

    /// Makes the token of a login. `prefix`: the random letters in its log entry. `index`: that entry's.
    package mutating func add(prefix: String, index: LogIndex, user: [UInt8], now: Instant) -> String {
        if logins.count >= sweepCount { sweep(now) }
        logins[Bytes(prefix)] = Login(user: Bytes(user), deadline: now + lifetime)
        return "\(prefix).\(index.previous)"
    }

    private mutating func sweep(_ now: Instant) {
        logins = logins.filter { $0.value.deadline > now }
        sweepCount = max(Self.sweepCountMin, logins.count * 2)
    }

    /// The user of a valid token, whose time starts again. Nil if the token is unknown or has expired.
    ///
    /// The letters decide: which index follows them depends on the release of the member that answered the login (formats.md §9).
    package mutating func user(of token: Bytes, now: Instant) -> Bytes? {
        guard let end = Self.endOfLetters(token.span), let position = logins.index(forKey: token.slice(0, count: end)) else { return nil }
        guard logins.values[position].deadline > now else {
            logins.remove(at: position)
            return nil
        }
        logins.values[position].deadline = now + lifetime
        return logins.values[position].user
    }

    package mutating func removeAll(of user: [UInt8]) {
        logins = logins.filter { !$0.value.user.span.equals(user.rawSpan) }
    }

    package mutating func removeAll() { logins = [:] }

    private static func endOfLetters(_ token: RawSpan) -> Int? {
        (0..<token.byteCount).first { token.byte(at: $0) == UInt8(ascii: ".") }
    }

    /// The index that a token names: that of the login's entry, or the one before. Nil if it is no token of this kind.
    package static func index(in token: RawSpan) -> LogIndex? {
        let text = String(decoding: token.array, as: UTF8.self)
        let parts = text.split(separator: ".", omittingEmptySubsequences: false)
        guard parts.count == 2, !parts[1].hasPrefix("+") else { return nil }
        return UInt64(parts[1]).map { LogIndex($0) }
    }
}
