import EtcdBase

/// Which members may have forgotten the token of a login that no entry has ended: they keep tokens in memory, and each for some time after its
/// last use.
struct LoginCheck: Sendable {
    /// True time for which a member keeps a token that is not used, at least.
    let lifetimeMin: Interval
    /// When the first member applied a login, by its position in the log.
    private var begun: [Int: Instant] = [:]
    /// When a member last began without the tokens of earlier logins: with its process, or with a database from the leader.
    private var forgotten: [Int: Instant] = [:]
    private struct Use: Hashable {
        var login: Int
        var slot: Int
    }
    /// Each was used then or later.
    private var uses: [Use: Instant] = [:]

    init(lifetimeMin: Interval) { self.lifetimeMin = lifetimeMin }

    mutating func applied(at position: Int, _ now: Instant) { begun[position] = now }

    mutating func forgotten(_ slot: Int, at now: Instant) { forgotten[slot] = now }

    /// A request was accepted that was sent at `invoked`.
    mutating func used(_ client: ClientIdentity, _ slot: Int, at invoked: Instant) {
        guard let login = client.login else { return }
        uses[Use(login: login, slot: slot), default: invoked] = max(invoked, uses[Use(login: login, slot: slot)] ?? invoked)
    }

    func mayBeUnknown(_ login: Int, _ slot: Int, at now: Instant) -> Bool {
        guard let begun = begun[login] else { return false }
        if let forgotten = forgotten[slot], forgotten >= begun { return true }
        return now - max(begun, uses[Use(login: login, slot: slot)] ?? begun) >= lifetimeMin
    }
}
