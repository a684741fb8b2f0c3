/// Asks for a name as it is and with each search domain, until one of them has records.
///
/// As in Go, a search domain that fails does not end the search, and only the failure of the name itself is reported. Loop's thread.
final class DNSLookup {
    private let name: String
    private let kinds: [DNSQuestion.Kind]
    private let configuration: ResolverConfiguration
    private let loop: EventLoop
    private let done: (DNSExchange.Outcome) -> Void
    /// The first is being asked for.
    private var candidates: ArraySlice<String>
    private var exchanges: [DNSExchange] = []
    private var answered = 0
    private var records: [DNSRecord] = []
    private var failure: ResolveError?

    /// `done` is called once, never before this returns, and only as long as the lookup is kept. Nil when `name` cannot be a name in DNS.
    init?(_ name: String, _ kinds: [DNSQuestion.Kind], on loop: EventLoop, done: @escaping (DNSExchange.Outcome) -> Void) {
        let configuration = ResolverConfiguration.current
        self.name = name
        self.kinds = kinds.filter { $0 != .ipv6 || !configuration.omitsIPv6 }
        self.configuration = configuration
        self.loop = loop
        self.done = done
        candidates = configuration.candidates(for: name)[...]
        guard !candidates.isEmpty else { return nil }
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
        case .failure(let error) where error.name == name.withoutFinalDot:
            failure = ResolveError(name: name, reason: error.reason, isRefusal: error.isRefusal)
        case .failure: break
        }
        answered += 1
        guard answered == kinds.count else { return ask() }
        guard records.isEmpty else { return done(.success(records)) }
        candidates.removeFirst()
        guard !candidates.isEmpty else { return done(failure.map { .failure($0) } ?? .success([])) }
        (exchanges, answered) = ([], 0)
        ask()
    }
}
