import CEtcdOpenSSL
import CEtcdSystem

/// The socket as OpenSSL sees it. Its own would raise a signal when the other side is gone.
///
/// OpenSSL goes on reading as long as the socket gives bytes and no data has come out. A client that sends nothing but changes of its key
/// would keep the loop's thread there. So only a limited number of reads succeed until the layer's owner calls again.
final class TLSSocket {
    private let descriptor: Int32
    private var readsLeft = TLSSocket.readsMax
    /// More than a read of the connection's whole buffer takes.
    private static let readsMax = 16

    init(_ descriptor: Int32) { self.descriptor = descriptor }

    /// A call of the layer begins.
    func allowReads() { readsLeft = TLSSocket.readsMax }

    /// As on an empty socket when no reads are left: the event loop reports the socket's bytes again.
    private func read(into buffer: UnsafeMutableRawBufferPointer) -> Socket.Transfer {
        guard readsLeft > 0 else { return .wouldBlock }
        readsLeft -= 1
        return unsafe Socket.read(descriptor, into: buffer)
    }

    /// Another record follows the one that is being written. TCP then waits for that, and sends fewer and longer segments.
    var hasMoreRecords: Bool = false

    private func write(_ bytes: RawSpan) -> Socket.Transfer { Socket.write(descriptor, bytes, flags: hasMoreRecords ? Int32(MSG_MORE) : 0) }

    /// The announced record does not come for now. Setting this option sends what waits, see tcp(7).
    func flush() {
        hasMoreRecords = false
        Socket.setOption(descriptor, Int32(IPPROTO_TCP), TCP_NODELAY, 1)
    }

    private static let retry = BIO_FLAGS_READ | BIO_FLAGS_WRITE | BIO_FLAGS_IO_SPECIAL | BIO_FLAGS_SHOULD_RETRY

    /// Made once, and never changed after that.
    private nonisolated(unsafe) static let method: OpaquePointer? = {
        let method = unsafe BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "etcd socket")
        unsafe BIO_meth_set_read(method) { bio, bytes, count in
            unsafe BIO_clear_flags(bio, retry)
            guard let bytes = unsafe bytes, count > 0 else { return 0 }
            switch unsafe end(of: bio).read(into: UnsafeMutableRawBufferPointer(start: bytes, count: Int(count))) {
            case .bytes(let read): return Int32(read)
            case .wouldBlock:
                unsafe BIO_set_flags(bio, BIO_FLAGS_READ | BIO_FLAGS_SHOULD_RETRY)
                return -1
            case .ended:
                unsafe BIO_set_flags(bio, BIO_FLAGS_IN_EOF)
                return 0
            }
        }
        unsafe BIO_meth_set_write(method) { bio, bytes, count in
            unsafe BIO_clear_flags(bio, retry)
            guard let bytes = unsafe bytes, count > 0 else { return 0 }
            switch unsafe end(of: bio).write(RawSpan(_unsafeStart: bytes, byteCount: Int(count))) {
            case .bytes(let written): return Int32(written)
            case .wouldBlock:
                unsafe BIO_set_flags(bio, BIO_FLAGS_WRITE | BIO_FLAGS_SHOULD_RETRY)
                return -1
            case .ended: return -1
            }
        }
        unsafe BIO_meth_set_ctrl(method) { bio, command, _, _ in
            switch command {
            // Nothing is held back.
            case BIO_CTRL_FLUSH: 1
            case BIO_CTRL_EOF: unsafe BIO_test_flags(bio, BIO_FLAGS_IN_EOF) != 0 ? 1 : 0
            default: 0
            }
        }
        return unsafe method
    }()

    /// OpenSSL's object for this socket, which must live as long. Nil when memory is short. The descriptor stays the caller's.
    func makeBIO() -> OpaquePointer? {
        guard let bio = unsafe BIO_new(TLSSocket.method) else { return nil }
        unsafe BIO_set_data(bio, Unmanaged.passUnretained(self).toOpaque())
        unsafe BIO_set_init(bio, 1)
        return unsafe bio
    }

    private static func end(of bio: OpaquePointer?) -> TLSSocket {
        unsafe Unmanaged<TLSSocket>.fromOpaque(BIO_get_data(bio)!).takeUnretainedValue()
    }
}
