import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdNetwork
import EtcdSystem
import EtcdWire
import Synchronization

/// Visits each listener once as a stranger would: without a user, without a certificate, and trusting any server. So it sees expired
/// certificates too, and sends nothing secret. Decides whether a listener is open, and to whom. The client's thread.
final class ListenerCheck {
    /// What a dialer has seen. Dialers are `Sendable`, although these are used on one thread.
    private final class Sight: Sendable {
        let certificates = Mutex<[CertificateSummary]>([])
        let isRemote = Mutex(false)
    }

    private(set) var found: [DoctorFacts.Listener] = []
    /// By member.
    private(set) var clocks: [UInt64: DoctorFacts.ClockOffset] = [:]
    private let loop: EventLoop
    private let patience: Interval
    private let credentials: TLSCredentials
    private var clients: [PooledHTTPClient] = []
    private var channels: [Channel] = []
    private var checkedMembers: Set<UInt64> = []
    private var running = 0
    private lazy var wildcardPorts = Self.wildcardPorts(["/proc/net/tcp", "/proc/net/tcp6"].flatMap { (try? Files.readStream($0)) ?? [] })

    init(_ loop: EventLoop, patience: Interval) {
        self.loop = loop
        self.patience = patience
        var settings = TLSSettings()
        settings.verifiesPeer = false
        credentials = TLSCredentials(.client, settings, purpose: "checks of listeners", logger: Logger(level: .error))
    }

    var isDone: Bool { running == 0 }

    func close() {
        for client in clients { client.close() }
        for channel in channels { channel.close() }
    }

    func hasCheckedPeerPorts(of member: UInt64) -> Bool { checkedMembers.contains(member) }

    func check(client endpoint: Endpoint, at url: TransportURL?, of member: UInt64?, clusterID: UInt64) {
        guard case .tcp = endpoint.place, let url else { return }
        visit(url, "/version", .init(url: endpoint.text, member: member)) { [self] position, _ in
            if found[position].isExposed, found[position].access == .unknown { read(at: url, position, clusterID) }
        }
    }

    /// The page that members probe each other with also tells the time (formats.md §7.5).
    func check(peers urls: [TransportURL], of member: UInt64) {
        checkedMembers.insert(member)
        let sent = Clock.wallNanoseconds
        for url in urls where !url.isUnix {
            visit(url, "/raft/probing", .init(url: url.text, member: member, isPeer: true)) { [self] position, response in
                guard let response, let clock = DoctorFacts.ClockOffset(probe: response.body.span.array, sent: sent) else { return }
                found[position].access = .open
                clocks[member] = clock
            }
        }
    }

    private func visit(
        _ url: TransportURL, _ path: String, _ listener: DoctorFacts.Listener, _ done: @escaping (Int, PooledHTTPClient.Response?) -> Void
    ) {
        let (position, sight) = (found.count, Sight())
        found.append(listener)
        found[position].isTLS = url.isTLS
        let secure = Dialer.secure(credentials, application: nil) { sent in sight.certificates.withLock { $0 = sent } }
        let dialer = Dialer { target, loop throws(SystemError) in
            if !target.address.isLoopback, !target.address.isWildcard { sight.isRemote.withLock { $0 = true } }
            return try secure.connect(to: target, on: loop)
        }
        let client = PooledHTTPClient(loop, dialer: dialer)
        clients.append(client)
        var request = HTTP1ClientRequest("GET", path)
        (request.deadline, request.lookupTimeout) = (patience, patience)
        running += 1
        client.send(request, to: [url]) { [self] result in
            running -= 1
            found[position].certificates = sight.certificates.withLock { $0 }
            found[position].isExposed = sight.isRemote.withLock { $0 } || wildcardPorts.contains(url.port)
            if case .failure(let failure) = result {
                found[position].failure = failure.reason
                // The server has shown its certificate, and closed the connection for want of one in return.
                if failure.kind == .closed, !found[position].certificates.isEmpty {
                    (found[position].access, found[position].demandsCertificate) = (.protected, true)
                }
            }
            done(position, try? result.get())
        }
    }

    /// Counts one key, so that no value is sent.
    private func read(at url: TransportURL, _ position: Int, _ clusterID: UInt64) {
        guard found[position].failure == nil else { return }
        var configuration = ClientConfiguration(endpoints: [Endpoint(url.text)])
        configuration.dialer = .secure(credentials, application: "h2")
        let channel = Channel(loop, configuration)
        channels.append(channel)
        let request = Etcdserverpb.RangeRequest.with { ($0.key, $0.countOnly, $0.serializable) = (Array("health".utf8), true, true) }
        running += 1
        channel.unary(.range, request.encoded(), deadline: Clock.now + patience) { [self] outcome in
            running -= 1
            switch outcome {
            case .success(let bytes):
                let header = (try? Etcdserverpb.RangeResponse(decoding: bytes))?.header
                if clusterID == 0 || header?.clusterID == clusterID { found[position].access = .open }
            case .failure(let status):
                found[position].failure = status.message
                if status.message == GRPCError.userEmpty.text || status.code == GRPCCode.permissionDenied { found[position].access = .protected }
            }
        }
    }

    /// The ports on which something listens at all addresses, from the kernel's tables of sockets (proc_net_tcp(5)).
    static func wildcardPorts(_ tables: [UInt8]) -> Set<UInt16> {
        var ports: Set<UInt16> = []
        for line in tables.split(separator: UInt8(ascii: "\n")) {
            let columns = line.split(separator: UInt8(ascii: " "), maxSplits: 4).map { String(decoding: $0, as: UTF8.self) }
            guard columns.count > 3, columns[3] == "0A" else { continue }
            let local = columns[1].split(separator: ":")
            if local.count == 2, local[0].allSatisfy({ $0 == "0" }), let port = UInt16(local[1], radix: 16) { ports.insert(port) }
        }
        return ports
    }
}

extension DoctorFacts.ClockOffset {
    /// From a field such as "Sun, 06 Nov 1994 08:49:37 GMT" (RFC 9110 §5.6.7). `sent` and `received` are nanoseconds since 1970.
    init?(date: String?, sent: Int64, received: Int64 = Clock.wallNanoseconds) {
        let words = date?.split(separator: " ") ?? []
        let months: [Substring] = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"]
        guard words.count == 6, let month = months.firstIndex(of: words[2]) else { return nil }
        self.init("\(words[3])-\(month < 9 ? "0" : "")\(month + 1)-\(words[1])T\(words[4])Z", resolution: 1, sent, received)
    }

    /// From `{"OK":true,"Now":"RFC 3339"}`.
    init?(probe: [UInt8], sent: Int64, received: Int64 = Clock.wallNanoseconds) {
        let texts = String(decoding: probe, as: UTF8.self).split(separator: "\"")
        guard let name = texts.firstIndex(of: "Now"), name + 2 < texts.count else { return nil }
        self.init(String(texts[name + 2]), resolution: 0, sent, received)
    }

    private init?(_ time: String, resolution: Double, _ sent: Int64, _ received: Int64) {
        guard let theirs = WallTime.parse(time) else { return nil }
        self.init(least: (Double(theirs) - Double(received)) / 1e9, most: (Double(theirs) - Double(sent)) / 1e9 + resolution)
    }
}
