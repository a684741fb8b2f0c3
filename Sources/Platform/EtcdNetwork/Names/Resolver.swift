import EtcdBase
import EtcdSystem

/// A name that could not be resolved, and why.
package struct ResolveError: Error, Hashable, Sendable, CustomStringConvertible {
    package let name: String
    package let reason: String
    /// A DNS server has answered that it cannot or will not say.
    package let isRefusal: Bool

    package init(name: String, reason: String, isRefusal: Bool = false) {
        self.name = name
        self.reason = reason
        self.isRefusal = isRefusal
    }

    package var description: String { "lookup \(name): \(reason)" }
}

/// Looks up names on an event loop, in /etc/hosts and DNS. Does not need the system's name service, so that it works in a static executable.
///
/// Every lookup follows the system's files as they are when it begins, and ends by itself within the times of resolv.conf. No answer is kept. Those
/// who ask the same at the same time share a lookup. When the resolver is released its lookups end, and nobody is called. Loop's thread.
package final class Resolver {
    private struct Subject: Hashable {
        var name: String
        var kinds: [DNSQuestion.Kind]
    }

    /// A lookup may wait for silent servers for a minute, while the name or resolv.conf has been mended. So a second one runs beside a slow one, and
    /// is begun again from time to time. The first to end counts.
    private final class Pending: TimerHandler {
        var callers: [(DNSExchange.Outcome) -> Void] = []
        private let loop: EventLoop
        private let begin: () -> DNSLookup?
        private var lookups: [DNSLookup]
        private var timer = TimerID.none
        private static let renewalInterval = Interval.seconds(4)

        init?(on loop: EventLoop, begin: @escaping () -> DNSLookup?) {
            guard let first = begin() else { return nil }
            self.loop = loop
            self.begin = begin
            lookups = [first]
            timer = loop.schedule(Clock.now + Self.renewalInterval, self)
        }

        func timerFired(_ tag: UInt64, now: Instant) {
            if let renewed = begin() { lookups = [lookups[0], renewed] }
            timer = loop.schedule(now + Self.renewalInterval, self)
        }

        func end() {
            loop.cancel(timer)
            lookups = []
        }
    }

    let loop: EventLoop
    private var pending: [Subject: Pending] = [:]

    /// Every question that stays unanswered fails the lookup, unless a later search domain has the name.
    private let isStrict: Bool

    package init(_ loop: EventLoop, isStrict: Bool = false) { (self.loop, self.isStrict) = (loop, isStrict) }

    deinit { for lookup in pending.values { lookup.end() } }

    /// The DNS servers that are asked, for messages.
    package var servers: [String] { ResolverConfiguration.current.servers.map(\.description) }

    /// Calls `done` with at least one address, the best first, or with an error; at once when no DNS server has to be asked.
    package func resolve(_ name: String, port: UInt16, _ done: @escaping (Result<[SocketAddress], ResolveError>) -> Void) {
        addresses(of: name, port: port) { outcome in
            done(outcome.flatMap { $0.isEmpty ? .failure(ResolveError(name: name, reason: "no such host")) : .success($0) })
        }
    }

    /// The same, but a name that does not exist has no addresses. DNS is asked only for the families that are wanted; /etc/hosts gives both.
    package func addresses(
        of name: String, port: UInt16, ipv4: Bool = true, ipv6: Bool = true, _ done: @escaping (Result<[SocketAddress], ResolveError>) -> Void
    ) {
        if let address = SocketAddress(numericHost: name, port: port) { return done(.success([address])) }
        if let address = KnownHosts.address(of: name) { return done(.success([address.with(port: port)])) }
        let listed = HostsFile.current.addresses(of: name).map { DNSRecord.address($0) }
        ask(Subject(name: name, kinds: (ipv4 ? [.ipv4] : []) + (ipv6 ? [.ipv6] : [])), listed: listed) { outcome in
            done(
                outcome.map { records in
                    let addresses = records.compactMap { if case .address(let address) = $0 { address.with(port: port) } else { nil } }
                    return AddressOrder.sorted(addresses.uniqued { $0 })
                })
        }
    }

    /// Calls `done` with the names of a numeric address, if it has any.
    func names(of address: SocketAddress, _ done: @escaping ([String]) -> Void) {
        let listed = HostsFile.current.names(of: address).map { DNSRecord.name($0) }
        ask(Subject(name: DNSQuestion.reverseName(address.hostBytes) + ".", kinds: [.name]), listed: listed) { outcome in
            done(((try? outcome.get()) ?? []).compactMap { if case .name(let name) = $0 { name } else { nil } })
        }
    }

    /// Calls `done` with the SRV records of a name, each once; with none if the name does not exist. The system's search domains apply.
    package func services(_ name: String, _ done: @escaping (Result<[ServiceRecord], ResolveError>) -> Void) {
        ask(Subject(name: name, kinds: [.service])) { outcome in
            done(outcome.map { $0.compactMap { if case .service(let service) = $0 { service } else { nil } }.uniqued(by: \.description) })
        }
    }

    /// Turns the loop until all lookups have ended, or until `limit`.
    package func wait(until limit: Instant? = nil) {
        while !pending.isEmpty, Clock.now < limit ?? .distantFuture { loop.turn(until: limit) }
    }

    /// Resolves a name and waits for it: for start-up, before there are loops.
    package static func resolveNow(_ name: String, port: UInt16, timeout: Interval? = nil) throws(ResolveError) -> [SocketAddress] {
        if let address = SocketAddress(numericHost: name, port: port) { return [address] }
        guard let loop = try? EventLoop() else { throw ResolveError(name: name, reason: "no descriptors left") }
        let resolver = Resolver(loop)
        var outcome = Result<[SocketAddress], ResolveError>.failure(ResolveError(name: name, reason: "timed out"))
        resolver.resolve(name, port: port) { outcome = $0 }
        resolver.wait(until: timeout.map { Clock.now + $0 })
        return try outcome.get()
    }

    /// `listed` is what /etc/hosts has.
    private func ask(_ subject: Subject, listed: [DNSRecord], _ done: @escaping (DNSExchange.Outcome) -> Void) {
        guard !listed.isEmpty else { return ask(subject, done) }
        guard HostsFile.comesAfterDNS else { return done(.success(listed)) }
        ask(subject) { outcome in done((try? outcome.get())?.isEmpty == false ? outcome : .success(listed)) }
    }

    private func ask(_ subject: Subject, _ done: @escaping (DNSExchange.Outcome) -> Void) {
        let lookup =
            pending[subject]
            ?? Pending(on: loop) { [weak self, loop, isStrict] in
                DNSLookup(subject.name, subject.kinds, isStrict: isStrict, on: loop) { [weak self] outcome in self?.end(subject, outcome) }
            }
        guard let lookup else { return done(.success([])) }
        lookup.callers.append(done)
        pending[subject] = lookup
    }

    private func end(_ subject: Subject, _ outcome: DNSExchange.Outcome) {
        guard let lookup = pending.removeValue(forKey: subject) else { return }
        lookup.end()
        for caller in lookup.callers { caller(outcome) }
    }
}

extension Array {
    /// The first element for each key.
    fileprivate func uniqued<Key: Hashable>(by key: (Element) -> Key) -> [Element] {
        var seen: Set<Key> = []
        return filter { seen.insert(key($0)).inserted }
    }
}
