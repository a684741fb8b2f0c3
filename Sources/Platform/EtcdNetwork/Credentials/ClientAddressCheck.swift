import EtcdBase
import EtcdSystem
import Synchronization

/// Whether a client connects from a host that its certificate is valid for, as etcd demands of other members.
///
/// A certificate without any hosts passes. A numeric address in it counts at once. For names the name service is asked: first for the names
/// of the client's address, then for the addresses of the certificate's names.
///
/// A client may give up before slow lookups end. They go on, and their success counts for a minute, so that its next connection passes.
final class ClientAddressCheck {
    private let address: SocketAddress
    private let hosts: Certificate.Hosts
    private let isNumericMatch: Bool
    private var unasked: [String] = []
    private var resolver: Resolver?
    private var done: (String?) -> Void = { _ in }
    private let began = Clock.now

    private struct Subject: Hashable {
        var address: [UInt8]
        var names: [String]
    }

    /// Until when each counts.
    private static let slowMatches = Mutex<[Subject: Instant]>([:])
    private static let slow = Interval.seconds(1)
    private static let slowMatchLifetime = Interval.seconds(60)

    init(_ address: SocketAddress, _ certificate: Certificate) {
        self.address = address
        hosts = certificate.hosts
        isNumericMatch = certificate.isValid(for: address.hostText)
    }

    /// `done` gets the reason of a refusal, or nil; perhaps before this returns.
    func begin(on loop: EventLoop, then done: @escaping (String?) -> Void) {
        if hosts.isEmpty || isNumericMatch { return done(nil) }
        guard !hosts.names.isEmpty else { return done(refusal) }
        if KnownHosts.names(of: address).contains(where: { Self.matches($0, hosts.names) }) { return done(nil) }
        if let end = Self.slowMatches.withLock({ $0[subject] }), began < end { return done(nil) }
        resolver = Resolver(loop)
        self.done = done
        unasked = hosts.names.filter { !$0.hasPrefix("*.") }
        resolver?.names(of: address) { [self] names in found(names) }
    }

    private var subject: Subject { Subject(address: address.hostBytes, names: hosts.names) }

    private func pass() {
        let (now, subject) = (Clock.now, subject)
        if now - began >= Self.slow {
            Self.slowMatches.withLock { matches in
                matches = matches.filter { now < $0.value }
                matches[subject] = now + Self.slowMatchLifetime
            }
        }
        done(nil)
    }

    private func found(_ names: [String]) {
        if names.contains(where: { ClientAddressCheck.matches($0, hosts.names) }) { return pass() }
        askNext()
    }

    /// `*.` stands for any beginning here.
    static func matches(_ found: String, _ allowed: [String]) -> Bool {
        let name = found.hasSuffix(".") ? String(found.dropLast()) : found
        return allowed.contains { $0.hasPrefix("*.") ? name.hasSuffix($0.dropFirst()) : $0 == name }
    }

    private func askNext() {
        guard !unasked.isEmpty else { return done(refusal) }
        let name = unasked.removeFirst()
        resolver?.resolve(name, port: 0) { [self] result in
            if case .success(let found) = result, found.contains(where: { $0.hostText == address.hostText }) { return pass() }
            askNext()
        }
    }

    private var refusal: String {
        "tls: the client's address \(address.hostText) matches none of its certificate's hosts (\(TLSFailure.shortened(hosts.text)))"
    }
}

extension TLSContext {
    package convenience init(_ role: Role, _ settings: TLSSettings, openConnections: OpenConnections? = nil) throws(TLSError) {
        try self.init(role, settings, openConnections: openConnections) { address, certificate, loop, done in
            let check = ClientAddressCheck(address, certificate)
            check.begin(on: loop, then: done)
            return check
        }
    }
}
