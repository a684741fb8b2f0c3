import EtcdSystem

/// Asks for a name as it is and with each search domain, until one of them has records.
///
/// As in Go, a search domain that fails does not end the search, and only the failure of the name itself is reported. A strict lookup
/// reports every failure that may have hidden records. Loop's thread.
final class DNSLookup {
    private let name: String
    private let kinds: [DNSQuestion.Kind]
    private let isStrict: Bool
    private let configuration: ResolverConfiguration
    private let loop: EventLoop
    private let done: (DNSExchange.Outcome) -> Void
    /// The first is being asked for.
    private var candidates: ArraySlice<String>
    private var exchanges: [DNSExchange] = []
    private var answered = 0
    private var records: [DNSRecord] = []
    private var failure: ResolveError?
    /// A question about the current candidate has failed, so its records may be incomplete.
    private var isIncomplete: Bool = false

    /// `done` is called once, never before this returns, and only as long as the lookup is kept. Nil when `name` cannot be a name in DNS.
    init?(_ name: String, _ kinds: [DNSQuestion.Kind], isStrict: Bool, on loop: EventLoop, done: @escaping (DNSExchange.Outcome) -> Void) {
        let configuration = ResolverConfiguration.current
        self.name = name
        self.kinds = kinds.filter { $0 != .ipv6 || !configuration.omitsIPv6 }
        self.isStrict = isStrict
        self.configuration = configuration
        self.loop = loop
        self.done = done
        candidates = configuration.candidates(for: name)[...]
        guard !candidates.isEmpty, !self.kinds.isEmpty else { return nil }
        ask()
    }

    deinit { for exchange in exchanges { exchange.cancel() } }

    private func ask() {
        let candidate = candidates[candidates.startIndex]
        for kind in kinds.dropFirst(exchanges.count).prefix(configuration.asksSingly ? 1 : kinds.count) {
            exchanges.append(DNSExchange(DNSQuestion(candidate, kind), configuration, on: loop) { [weak self] in self?.take($0) })
        }
    }

    private func take(_ outcome: DNSExchange.Outcome) {
        switch outcome {
        case .success(let found): records += found
        case .failure(let error) where isStrict || error.name == name.withoutFinalDot:
            failure = ResolveError(name: name, reason: error.reason, isRefusal: error.isRefusal)
            isIncomplete = true
        case .failure: break
        }
        answered += 1
        guard answered == kinds.count else { return ask() }
        if isStrict, isIncomplete, !records.isEmpty, let failure { return done(.failure(failure)) }
        guard records.isEmpty else { return done(.success(records)) }
        candidates.removeFirst()
        guard !candidates.isEmpty else { return done(failure.map { .failure($0) } ?? .success([])) }
        (exchanges, answered, isIncomplete) = ([], 0, false)
        ask()
    }
}
