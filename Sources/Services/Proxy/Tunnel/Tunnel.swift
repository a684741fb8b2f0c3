import EtcdBase
import EtcdHTTP
import EtcdNetwork
import EtcdSystem

/// A client's connection, and the one to a member behind it. Bytes pass in both directions, as fast as the slower side takes them.
///
/// Decides which member to try next, and when the tunnel ends. A side that has only ended its own direction still gets what the other sends.
/// Loop's thread.
final class Tunnel: ConnectorDelegate, TimerHandler {
    private unowned let server: TunnelServer
    private var client: TunnelEnd!
    /// Nil until a member has taken the connection.
    private var member: TunnelEnd?
    private var target: ServiceRecord?
    /// Since when another member would serve the client better.
    private var misplacedSince: Instant?
    private var bytesFromMember: UInt64 = 0
    /// The bytes from and to the member when it fell silent, or when a transfer last made progress. Nil unless the member is silent.
    private var transferred: (down: UInt64, up: UInt64)?
    /// In the order of their start.
    private var attempts: [(target: ServiceRecord, connector: Connector)] = []
    private var tried: [ServiceRecord] = []
    private var timer = TimerID.none
    /// The client's address and port.
    let address: String
    let host: ConnectionHosts.Host
    private let began: Instant
    private var connectedAt: Instant = .distantFuture
    /// The client has sent something.
    private var hasSpoken = false
    /// A member has said something to that.
    private var hasAnswer = false
    private(set) var lastByteAt: Instant
    /// The last bytes came from the client: a member may be about to answer.
    private(set) var awaitsMember = false
    private var isOver = false

    /// Separates a large transfer from the small responses of a busy client.
    private static let progressBytesMin: UInt64 = 16 << 10
    /// For shorter reads, two copies cost less than a splice.
    private static let spliceBytesMin: Int = 32 << 10

    init(_ descriptor: Int32, _ server: TunnelServer) {
        self.server = server
        let peer = Socket.peerAddress(descriptor)
        address = peer?.description ?? ""
        host = server.hosts.join(peer)
        began = server.loop.now
        lastByteAt = began
        client = TunnelEnd(descriptor, self, server.loop, server.memory)
    }

    /// Before the first answer, a tunnel is not treated as being served. Otherwise an incomplete request would outrank a client that has only just
    /// connected.
    var occupant: Occupant { Occupant(connections: host.connections, hasAsked: hasAnswer, isServed: hasAnswer && awaitsMember, since: lastByteAt) }

    /// `withSocketBuffers` costs two system calls.
    func heldBytes(withSocketBuffers: Bool) -> Int {
        let ends: [TunnelEnd] = [client, member].compactMap { $0 }
        return ends.reduce(0) { $0 + $1.pendingBytes + (withSocketBuffers ? Socket.bufferedBytes($1.descriptor) : 0) }
    }

    /// The client has sent nothing yet, though it speaks first in all protocols of etcd, or one side takes nothing of what waits for it.
    func isOverdue(_ limits: HTTPLimits) -> Bool {
        let now = server.loop.now
        // The client is not read until a member has accepted the connection.
        guard let member else { return now - began >= TunnelServer.connectTimeout }
        if !hasSpoken, now - connectedAt >= limits.headTimeout {
            return now - connectedAt >= limits.headTimeout + (TCPStatistics(client.descriptor)?.allowance ?? .zero)
        }
        return client.isStalled(limits) || member.isStalled(limits)
    }

    /// Its member has been unfit for a while, and another fit. Is asked regularly.
    func shouldMove(_ now: Instant) -> Bool {
        let isExcused: Bool = hasTransferWithSilentMember()
        let isMisplaced: Bool = !isExcused && target.map(server.targets.hasBetter) == true
        misplacedSince = isMisplaced ? misplacedSince ?? now : nil
        return misplacedSince.map { now - $0 >= TunnelServer.unfitTime } ?? false
    }

    /// Whether a large transfer has made progress. A transfer that fills a thin link delays the member's status checks, which use another
    /// connection. The kernel of a frozen member still acknowledges requests, so an upload qualifies only while more data is queued.
    private func hasTransferWithSilentMember() -> Bool {
        let isSilent: Bool = target.map(server.members.isSilent) == true
        guard isSilent, let member, let link = TCPStatistics(member.descriptor) else {
            transferred = nil
            return false
        }
        let present: (down: UInt64, up: UInt64) = (bytesFromMember, link.acknowledgedBytes)
        let earlier: (down: UInt64, up: UInt64) = transferred ?? present
        let isDownloading: Bool = present.down >= earlier.down + Self.progressBytesMin
        let isUploading: Bool = present.up >= earlier.up + Self.progressBytesMin && link.unsentBytes > 0
        let hasProgress: Bool = isDownloading || isUploading
        transferred = hasProgress ? present : earlier
        return hasProgress
    }

    // MARK: Finding a member

    func tryNext() {
        guard !isOver else { return }
        server.loop.cancel(timer)
        guard let target = server.targets.next(after: tried) else { return waitForMembers() }
        tried.append(target)
        let connector = server.connector(to: target, timeout: TunnelServer.connectTimeout)
        attempts.append((target, connector))
        // A slow lookup or handshake continues while the next member is tried.
        timer = server.loop.schedule(server.loop.now + TunnelServer.attemptDelay, self)
        connector.start(self)
    }

    /// All have been tried. They may be about to start, as during an upgrade.
    private func waitForMembers() {
        guard server.loop.now < began + TunnelServer.patience else {
            return attempts.isEmpty ? end(isBroken: true) : server.probe(attempts.map(\.target))
        }
        tried = attempts.map(\.target)
        timer = server.loop.schedule(server.loop.now + .milliseconds(200), self)
    }

    /// Tries a member again that has become reachable. An attempt that began during the outage may be in a long retransmission pause.
    func noteReturn(of target: ServiceRecord) {
        guard tried.contains(target) else { return }
        tried.removeAll { $0 == target }
        server.loop.cancel(timer)
        timer = server.loop.schedule(server.loop.now, self)
    }

    func timerFired(_ tag: UInt64, now: Instant) { tryNext() }

    func connector(_ connector: Connector, failed failure: Connector.Failure) {
        guard let position = attempts.firstIndex(where: { $0.connector === connector }) else { return }
        server.note(attempts.remove(at: position).target, isReachable: false, failure.description)
        // Otherwise a later member is being tried already.
        if position == attempts.count { tryNext() }
    }

    func connector(_ connector: Connector, connected stream: consuming ByteStream, to address: SocketAddress) {
        target = attempts.first { $0.connector === connector }?.target
        connectedAt = server.loop.now
        if !server.members.isInformed { server.members.tunnelAllowance = TCPStatistics(stream.descriptor)?.allowance ?? .zero }
        for attempt in attempts {
            let reason = attempt.connector.isLookingUp ? "lookup: timed out" : "connect: timed out"
            server.note(attempt.target, isReachable: attempt.target == target, reason)
            if attempt.connector === connector { break }
        }
        stopConnecting()
        member = TunnelEnd(stream.detach(), self, server.loop, server.memory)
        settle()
    }

    private func stopConnecting() {
        server.loop.cancel(timer)
        for attempt in attempts { attempt.connector.cancel() }
        attempts = []
        tried = []
    }

    // MARK: Passing bytes on

    func ready(_ end: TunnelEnd, _ readiness: Readiness) {
        guard !isOver else { return }
        guard let member else { return self.end(isBroken: false) }
        let other = end === client ? member : client!
        let isClosed = !readiness.isDisjoint(with: .closed)
        if end.hasPending, isClosed || readiness.contains(.writable) {
            guard end.flush() else { return self.end(isBroken: true) }
        }
        if !end.hasEnded, !other.hasPending {
            guard !isClosed && !readiness.contains(.readable) || read(end, other, isClosed: isClosed) else { return self.end(isBroken: true) }
        } else if isClosed, !end.isShut {
            return self.end(isBroken: true)
        }
        settle()
    }

    /// False when one of the connections is broken.
    private func read(_ end: TunnelEnd, _ other: TunnelEnd, isClosed: Bool) -> Bool {
        let buffer: UnsafeMutableRawBufferPointer = unsafe .init(rebasing: server.buffer.prefix(server.memory.readBytesMax))
        if end.lastReadBytes >= Self.spliceBytesMin, let moved = unsafe server.pipe.move(from: end.descriptor, to: other.descriptor, rest: buffer) {
            return finishRead(of: moved.read, from: end, unsent: moved.unsent, to: other)
        }
        switch unsafe Socket.read(end.descriptor, into: buffer) {
        case .wouldBlock: return true
        case .ended:
            end.hasEnded = true
            // Without our end, the socket is closed only if the connection is broken.
            return !isClosed || end.isShut
        case .bytes(let count): return finishRead(of: count, from: end, unsent: count, to: other)
        }
    }

    /// Counts the bytes that were read, and sends the `unsent` ones, which are in the server's buffer. False when `other` is broken.
    private func finishRead(of count: Int, from end: TunnelEnd, unsent: Int, to other: TunnelEnd) -> Bool {
        end.lastReadBytes = count
        lastByteAt = server.loop.now
        server.noteRead(bytes: count)
        awaitsMember = end === client
        if !awaitsMember { bytesFromMember += UInt64(count) }
        if awaitsMember { hasSpoken = true } else if hasSpoken { hasAnswer = true }
        return other.send(unsafe RawSpan(_unsafeStart: server.buffer.baseAddress.unsafelyUnwrapped, byteCount: unsent))
    }

    /// Passes on the end of a direction, and says what each side waits for. A side is read when the other has taken everything.
    private func settle() {
        guard let member else { return }
        for (end, other) in [(client!, member), (member, client!)] where other.hasEnded && !end.hasPending { end.endSending() }
        guard !client.isDone || !member.isDone else { return end(isBroken: false) }
        do throws(SystemError) {
            for (end, other) in [(client!, member), (member, client!)] {
                var wanted = Readiness()
                if end.hasPending { wanted.insert(.writable) }
                if !end.hasEnded, !other.hasPending { wanted.insert(.readable) }
                try end.wait(for: wanted)
            }
        } catch { end(isBroken: true) }
    }

    /// Ends both connections.
    func end(isBroken: Bool) {
        guard !isOver else { return }
        isOver = true
        stopConnecting()
        client.close(isBroken: isBroken)
        member?.close(isBroken: isBroken)
        server.ended(self)
    }
}
