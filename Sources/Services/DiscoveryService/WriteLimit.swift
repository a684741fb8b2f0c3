import EtcdBase

/// How much each address may write. Loop's thread.
final class WriteLimit {
    var tokens: HourlyLimit
    /// And what takes them back.
    var registrations: HourlyLimit

    /// Enough for every token to be used by the largest cluster, and again after some mistakes.
    private static let registrationsPerToken = 30
    static let refusal = "this address has made too many registrations in this hour; wait"

    init(tokensPerHour: Int) {
        tokens = HourlyLimit(perHour: tokensPerHour)
        registrations = HourlyLimit(perHour: min(max(tokensPerHour, 1), 1 << 40) * Self.registrationsPerToken)
    }
}

/// How often each address may do something in an hour.
struct HourlyLimit {
    private let perHour: Int
    private var made: [String: Int] = [:]
    private var endsAt = Instant(nanoseconds: 0)
    /// Bounds the memory. Addresses beyond it share one count.
    private static let addressesMax = 100_000

    init(perHour: Int) { self.perHour = perHour }

    /// Counts one for `address`, host and port as text. False: it has had its share.
    mutating func admit(_ address: String, now: Instant) -> Bool {
        if now >= endsAt {
            made = [:]
            endsAt = now + .seconds(3600)
        }
        let network = Self.network(address)
        let name = made[network] == nil && made.count >= Self.addressesMax ? "" : network
        guard made[name, default: 0] < perHour else { return false }
        made[name, default: 0] += 1
        return true
    }

    /// A client with an IPv6 address usually has 2^64 of them, so the first half counts.
    private static func network(_ address: String) -> String {
        // On sockets that take both kinds, an IPv4 client has an address like [::ffff:10.0.0.1].
        if let dot = address.firstIndex(of: "."), let start = address[..<dot].lastIndex(of: ":") {
            return String(address[address.index(after: start)...].prefix { $0 != "]" })
        }
        guard address.hasPrefix("[") else { return String(address.prefix { $0 != ":" }) }
        let groups = address.dropFirst().prefix { $0 != "]" && $0 != "%" }.split(separator: ":", omittingEmptySubsequences: false)
        let front = groups.prefix { !$0.isEmpty }
        return front.prefix(4).joined(separator: ":") + ":"
    }
}
