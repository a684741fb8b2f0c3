import EtcdBase
import EtcdSystem
import Synchronization

/// Puts one question to the configured servers, one after the other, until one says what the name has.
///
/// Decides when the next server is asked, and when TCP is used. Every message has a socket and a random id of its own, which makes answers hard to
/// forge (RFC 5452). Loop's thread.
final class DNSExchange: EventHandler, TimerHandler {
    typealias Outcome = Result<[DNSRecord], ResolveError>

    private let question: DNSQuestion
    private let configuration: ResolverConfiguration
    private let loop: EventLoop
    private var done: ((Outcome) -> Void)?
    /// The servers that are left, each as often as it may be asked. The first is being asked.
    private var servers: ArraySlice<SocketAddress>
    private var usesTCP: Bool
    private var usesEDNS = true
    private var id: UInt16 = 0
    private var stream: ByteStream?
    private var unsent: [UInt8] = []
    private var received: [UInt8] = []
    private var timer = TimerID.none
    /// What it means when the timer fires.
    private var lateReason = ""

    private static let rotation = Atomic(UInt(truncatingIfNeeded: Entropy.number()))
    private static let readBytes = 8 << 10

    /// `done` is called once, never before this returns, and not after `cancel`.
    init(_ question: DNSQuestion, _ configuration: ResolverConfiguration, on loop: EventLoop, done: @escaping (Outcome) -> Void) {
        self.question = question
        self.configuration = configuration
        self.loop = loop
        self.done = done
        let all = configuration.servers
        let first = configuration.rotates ? Int(Self.rotation.wrappingAdd(1, ordering: .relaxed).oldValue % UInt(all.count)) : 0
        servers = (0..<all.count * configuration.attempts).map { all[(first + $0) % all.count] }[...]
        usesTCP = configuration.usesTCP
        ask()
    }

    func cancel() {
        done = nil
        hangUp()
    }

    private func hangUp() {
        loop.cancel(timer)
        stream = nil
    }

    private func ask() {
        hangUp()
        id = UInt16(truncatingIfNeeded: Entropy.number())
        let message = question.message(id: id, usesEDNS: usesEDNS)
        // Over TCP a message follows its length (RFC 1035 §4.2.2).
        unsent = usesTCP ? UInt16(message.count).networkBytes + message : message
        received = []
        do throws(SystemError) {
            let server = servers[servers.startIndex]
            var opened = ByteStream(usesTCP ? try Socket.connect(to: server) : try Socket.datagrams(to: server), loop: loop)
            try opened.start(.writable, self)
            stream = consume opened
            giveUp(after: configuration.timeout, "timed out")
        } catch { giveUp(after: .zero, "cannot be reached: \(error.reason)") }
    }

    private func giveUp(after time: Interval, _ reason: String) {
        lateReason = reason
        timer = loop.schedule(Clock.now + time, self)
    }

    func timerFired(_ tag: UInt64, now: Instant) { askNextServer(lateReason) }

    func ready(_ readiness: Readiness) {
        switch unsent.isEmpty ? read() : write(unsent) {
        case .wouldBlock: break
        case .ended: askNextServer("cannot be reached")
        case .bytes where unsent.isEmpty: takeAnswer()
        case .bytes(let count):
            unsent.removeFirst(count)
            if unsent.isEmpty { stream?.wait(for: .readable) }
        }
    }

    private func write(_ bytes: [UInt8]) -> Socket.Transfer { stream?.write(bytes.rawSpan) ?? .ended }

    private func read() -> Socket.Transfer {
        var buffer = [UInt8](repeating: 0, count: Self.readBytes)
        let result = unsafe buffer.withUnsafeMutableBytes { unsafe stream?.read(into: $0) ?? .ended }
        if case .bytes(let count) = result { received += buffer.prefix(count) }
        return result
    }

    private func takeAnswer() {
        var message = received
        if usesTCP {
            guard received.count >= 2, case let length = Int(received[0]) << 8 | Int(received[1]), received.count >= 2 + length else { return }
            message = Array(received[2..<2 + length])
        }
        received = []
        switch DNSAnswer(message, to: question, id: id) {
        // Anybody may send a datagram. The server's own can still come.
        case nil where !usesTCP: break
        case .records(let records)?: finish(.success(records))
        case .truncated? where !usesTCP:
            usesTCP = true
            ask()
        case .notUnderstood? where usesEDNS:
            usesEDNS = false
            ask()
        case .refused?, .notUnderstood?: askNextServer("fails or refuses to answer", isRefusal: true)
        case .truncated?, .malformed?, nil: askNextServer("gives a malformed answer")
        }
    }

    private func askNextServer(_ reason: String, isRefusal: Bool = false) {
        let server = servers.removeFirst()
        guard !servers.isEmpty else {
            return finish(.failure(ResolveError(name: question.name, reason: "DNS server \(server) \(reason)", isRefusal: isRefusal)))
        }
        (usesTCP, usesEDNS) = (configuration.usesTCP, true)
        ask()
    }

    private func finish(_ outcome: Outcome) {
        let done = done
        cancel()
        done?(outcome)
    }
}
