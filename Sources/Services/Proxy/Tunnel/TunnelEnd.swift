import CEtcdSystem
import EtcdBase
import EtcdHTTP
import EtcdSystem

/// One side of a tunnel: a socket, and the bytes that it has not taken yet. Loop's thread.
final class TunnelEnd: EventHandler {
    let descriptor: Int32
    private unowned let tunnel: Tunnel
    private let loop: EventLoop
    private let memory: TunnelMemory
    private var registration = EventLoop.Registration.none
    private var interest = Readiness()

    /// For this side.
    private var pending = ByteBuffer()
    private var written = 0
    /// Since when it takes nothing of that.
    private var blockedSince: Instant?
    private var drain = OutputDrain()
    /// This side has sent its last byte.
    var hasEnded = false
    /// The size of the last read from this side, which predicts the size of the next.
    var lastReadBytes: Int = 0
    /// This side has been told that no more comes.
    private(set) var isShut = false
    private var isClosed = false

    init(_ descriptor: Int32, _ tunnel: Tunnel, _ loop: EventLoop, _ memory: TunnelMemory) {
        self.memory = memory
        self.descriptor = descriptor
        self.tunnel = tunnel
        self.loop = loop
        MemoryLimit.ofProcess.fit(socket: descriptor)
        ClientSockets.add(1)
    }

    func ready(_ readiness: Readiness) { tunnel.ready(self, readiness) }

    var hasPending: Bool { written < pending.count }
    var pendingBytes: Int { pending.count }
    /// Both directions are over.
    var isDone: Bool { hasEnded && isShut }

    /// Whether this side has stopped taking the bytes that wait for it.
    func isStalled(_ limits: HTTPLimits) -> Bool {
        guard let blockedSince, loop.now - blockedSince >= limits.writeStallTimeout else { return false }
        return !drain.isMoving(descriptor, limits, now: loop.now)
    }

    /// Waits for these events. Requires a socket that is not closed.
    func wait(for wanted: Readiness) throws(SystemError) {
        // A socket whose both directions have ended is reported in every turn, also while bytes that it received wait to be read.
        let isSilent = wanted.isEmpty && isShut
        if registration == .none {
            guard !isSilent else { return }
            registration = try loop.register(descriptor, wanted, self)
        } else if isSilent {
            loop.unregister(registration, descriptor)
            registration = .none
        } else if wanted != interest {
            loop.modify(registration, descriptor, wanted)
        }
        interest = wanted
    }

    /// Sends what it can, and keeps the rest. False when the connection is broken.
    func send(_ bytes: RawSpan) -> Bool {
        var position = 0
        while !hasPending, position < bytes.byteCount {
            switch Socket.write(descriptor, bytes._extracting(unchecked: position, count: bytes.byteCount - position)) {
            case .bytes(let count): position += count
            case .wouldBlock:
                pending.append(bytes._extracting(unchecked: position, count: bytes.byteCount - position))
                memory.pendingBytes += bytes.byteCount - position
                blockedSince = loop.now
            case .ended: return false
            }
        }
        return true
    }

    /// Sends what was kept. False when the connection is broken.
    func flush() -> Bool {
        while hasPending {
            switch Socket.write(descriptor, pending, from: written) {
            case .bytes(let count):
                written += count
                blockedSince = loop.now
            case .wouldBlock: return true
            case .ended: return false
            }
        }
        blockedSince = nil
        // A connection that is idle again needs no memory.
        dropPending()
        return true
    }

    private func dropPending() {
        memory.pendingBytes -= pending.count
        pending = ByteBuffer()
        written = 0
    }

    /// Tells this side that no more comes.
    func endSending() {
        guard !isShut else { return }
        isShut = true
        Socket.endSending(descriptor)
    }

    /// `isBroken`: the other side of the tunnel did not end in order, and this one is to see that.
    func close(isBroken: Bool) {
        guard !isClosed else { return }
        isClosed = true
        dropPending()
        ClientSockets.add(-1)
        loop.unregister(registration, descriptor)
        if isBroken { Socket.breakOff(descriptor) } else { CEtcdSystem.close(descriptor) }
    }
}
