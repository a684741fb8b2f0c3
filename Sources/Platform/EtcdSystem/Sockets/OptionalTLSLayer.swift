/// The server's side of a connection to an address that takes both `http` and `https`. The client's first byte decides. Loop's thread.
package final class OptionalTLSLayer: ByteStreamLayer {
    private let descriptor: Int32
    private let context: TLSContext
    private let loop: EventLoop
    private var isDecided = false
    /// Nil for a client without TLS.
    private var tls: TLSLayer?
    private var callAgain: () -> Void = {}
    /// The first byte of a TLS client (RFC 8446 §5.1).
    private static let tlsHandshake: UInt8 = 22

    package init(accepted descriptor: Int32, _ context: TLSContext, loop: EventLoop) {
        self.descriptor = descriptor
        self.context = context
        self.loop = loop
    }

    package func read(into buffer: UnsafeMutableRawBufferPointer) -> Socket.Transfer {
        if !isDecided {
            switch Socket.peek(descriptor) {
            case .wouldBlock: return .wouldBlock
            case .ended: return .ended
            case .byte(Self.tlsHandshake):
                guard let made = try? TLSLayer(accepted: descriptor, context, loop: loop) else { return .ended }
                made.started(callAgain)
                tls = made
            case .byte: break
            }
            isDecided = true
        }
        guard let tls else { return unsafe Socket.read(descriptor, into: buffer) }
        return unsafe tls.read(into: buffer)
    }

    package func write(_ bytes: RawSpan) -> Socket.Transfer {
        if let tls { return tls.write(bytes) }
        return isDecided ? Socket.write(descriptor, bytes) : .wouldBlock
    }

    package var isSecure: Bool { tls != nil }
    package var holdsInput: Bool { tls?.holdsInput ?? false }
    package var readWaitsFor: Readiness { tls?.readWaitsFor ?? .readable }
    package var writeWaitsFor: Readiness { tls?.writeWaitsFor ?? (isDecided ? .writable : .readable) }
    package var failure: String? { tls?.failure }
    package var userName: String { tls?.userName ?? "" }

    package func started(_ callAgain: @escaping () -> Void) { self.callAgain = callAgain }

    package func close() {
        callAgain = {}
        tls?.close()
    }

    package func abandon() { tls?.abandon() }
}
