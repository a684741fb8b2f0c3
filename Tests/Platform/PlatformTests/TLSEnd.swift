import CEtcdSystem
import EtcdBase
import TestSupport

@testable import EtcdNetwork
@testable import EtcdSystem

/// One end of a connection with TLS: sends what it is given and keeps what it receives.
final class TLSEnd: EventHandler {
    var stream: ByteStream
    private(set) var received: [UInt8] = []
    private(set) var isEnded = false
    private(set) var failure: String?
    private var outgoing: [UInt8] = []
    private var sent = 0

    init(_ stream: consuming ByteStream) throws {
        self.stream = stream
        try self.stream.start([.readable, .writable], self)
    }

    var text: String { String(decoding: received, as: UTF8.self) }

    func send(_ bytes: [UInt8]) {
        outgoing += bytes
        write()
    }

    func ready(_ readiness: Readiness) {
        let possible = stream.progress(readiness)
        if possible.contains(.writable) { write() }
        if !isEnded, !possible.isDisjoint(with: [.readable, .closed]) { read() }
    }

    private func write() {
        guard !isEnded else { return }
        while sent < outgoing.count {
            switch unsafe stream.write(outgoing.span.bytes._extracting(unchecked: sent, count: outgoing.count - sent)) {
            case .bytes(let count): sent += count
            case .wouldBlock: return stream.wait(for: [.readable, .writable])
            case .ended: return end()
            }
        }
        stream.wait(for: .readable)
    }

    private func read() {
        var room = [UInt8](repeating: 0, count: 100_000)
        switch unsafe room.withUnsafeMutableBytes({ unsafe stream.read(into: $0) }) {
        case .bytes(let count): received += room[..<count]
        case .wouldBlock: break
        case .ended: end()
        }
    }

    private func end() {
        guard !isEnded else { return }
        isEnded = true
        failure = stream.failure
        stream.close()
    }

    func close() {
        isEnded = true
        stream.close()
    }
}

/// Certificates that members make for themselves: each is its own authority.
final class TestCertificates {
    let directory: TemporaryDirectory

    init() throws { directory = try TemporaryDirectory() }

    func make(_ name: String, hosts: [String] = ["127.0.0.1", "member.test"]) throws -> TLSSettings.Identity {
        try SelfSignedCertificate.use(in: "\(directory.path)/\(name)", hosts: hosts, years: 1).0
    }
}

/// A client and a server on one loop, joined by a pair of sockets.
struct TLSPair {
    let loop: EventLoop
    let client: TLSEnd
    let server: TLSEnd

    init(_ clientSettings: TLSSettings, _ serverSettings: TLSSettings, host: String = "member.test") throws {
        try self.init(TLSContext(.client, clientSettings), TLSContext(.server, serverSettings), host: host)
    }

    init(_ clientContext: TLSContext, _ serverContext: TLSContext, host: String = "member.test") throws {
        loop = try EventLoop()
        let (a, b) = try Socket.pair()
        client = try TLSEnd(
            ByteStream(a, layer: TLSLayer(connecting: a, to: host, application: "h2", clientContext, loop: loop), loop: loop))
        server = try TLSEnd(ByteStream(b, layer: TLSLayer(accepted: b, serverContext, loop: loop), loop: loop))
    }

    /// False after a minute.
    func run(until condition: () -> Bool) -> Bool {
        let limit = Clock.now + .seconds(60)
        while !condition() {
            guard Clock.now < limit else { return false }
            loop.turn(until: Clock.now + .milliseconds(10))
        }
        return true
    }
}

extension TLSSettings {
    /// A server with this certificate that asks clients for none.
    static func server(_ identity: Identity) -> TLSSettings {
        var settings = TLSSettings()
        settings.identity = identity
        settings.verifiesPeer = false
        return settings
    }

    /// A client that trusts this certificate.
    static func client(trusting identity: Identity) -> TLSSettings {
        var settings = TLSSettings()
        settings.authoritiesFile = identity.certificateFile
        return settings
    }
}
