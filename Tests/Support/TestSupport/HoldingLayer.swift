import CEtcdSystem
import EtcdSystem

/// A stream layer without any secrets that behaves as awkwardly as TLS may: it begins with a handshake inside the first read, has to
/// write before it can go on reading, takes everything out of the socket at once and gives it out in small pieces.
///
/// The other side sends `?` first and receives `!` before anything else; all other bytes pass unchanged.
package final class HoldingLayer: ByteStreamLayer {
    private enum Handshake { case awaitsGreeting, owesAnswer, done }

    private let descriptor: Int32
    private let pieceBytes: Int
    private var handshake = Handshake.awaitsGreeting
    private var held: [UInt8] = []
    private var isEnded = false
    package private(set) var isClosed = false
    /// Answers of `read` that were an end or bytes, for tests that count.
    package private(set) var reads = 0

    package init(_ descriptor: Int32, pieceBytes: Int) {
        self.descriptor = descriptor
        self.pieceBytes = pieceBytes
    }

    package var holdsInput: Bool { handshake == .done && (!held.isEmpty || isEnded) }
    package var readWaitsFor: Readiness { handshake == .owesAnswer ? .writable : .readable }
    package var writeWaitsFor: Readiness { handshake == .awaitsGreeting ? .readable : .writable }
    package var failure: String? { nil }

    package func read(into buffer: UnsafeMutableRawBufferPointer) -> Socket.Transfer {
        if handshake == .owesAnswer {
            guard case .bytes = unsafe Socket.write(descriptor, Array("!".utf8).span.bytes) else { return .wouldBlock }
            handshake = .done
        }
        takeAll()
        if handshake == .awaitsGreeting, held.first == UInt8(ascii: "?") {
            held.removeFirst()
            handshake = .owesAnswer
        }
        guard handshake == .done else { return .wouldBlock }
        guard !held.isEmpty else { return isEnded ? .ended : .wouldBlock }
        reads += 1
        let count = min(pieceBytes, buffer.count, held.count)
        unsafe buffer.copyBytes(from: held.prefix(count))
        held.removeFirst(count)
        return .bytes(count)
    }

    private func takeAll() {
        var chunk = [UInt8](repeating: 0, count: 4096)
        while !isEnded {
            switch unsafe chunk.withUnsafeMutableBytes({ unsafe Socket.read(descriptor, into: $0) }) {
            case .bytes(let count): held += chunk[..<count]
            case .wouldBlock: return
            case .ended: isEnded = true
            }
        }
    }

    package func write(_ bytes: RawSpan) -> Socket.Transfer {
        handshake == .done ? Socket.write(descriptor, bytes) : .wouldBlock
    }

    package func close() { isClosed = true }
}
