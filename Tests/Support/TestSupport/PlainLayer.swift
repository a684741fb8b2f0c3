import EtcdSystem

/// Passes bytes on as they are, as TLS would without its work. `userName` is that of the client's certificate.
package final class PlainLayer: ByteStreamLayer {
    private let descriptor: Int32
    package let userName: String

    package init(_ descriptor: Int32, userName: String = "") {
        self.descriptor = descriptor
        self.userName = userName
    }

    package let holdsInput = false
    package let readWaitsFor = Readiness.readable
    package let writeWaitsFor = Readiness.writable
    package let failure: String? = nil
    package func read(into buffer: UnsafeMutableRawBufferPointer) -> Socket.Transfer { unsafe Socket.read(descriptor, into: buffer) }
    package func write(_ bytes: RawSpan) -> Socket.Transfer { Socket.write(descriptor, bytes) }
    package func close() {}
}
