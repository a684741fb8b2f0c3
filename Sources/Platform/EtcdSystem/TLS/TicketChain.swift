import CEtcdOpenSSL
import EtcdBase

/// Carries a client's intermediate certificates in its session ticket. OpenSSL puts only the client's own certificate there, and
/// `OpenConnections` needs the whole chain of a resumed session too. `connection` is OpenSSL's `SSL`.
enum TicketChain {
    /// A ticket must stay below 64 KiB. Without its chain, a resumed connection is closed by the next review of its CA, and the client reconnects.
    private static let bytesMax: Int = 16 << 10

    /// Each certificate follows its length in two bytes.
    static func store(_ intermediates: ArraySlice<Certificate>, in connection: OpaquePointer) {
        let bytes = intermediates.flatMap {
            [UInt8(truncatingIfNeeded: $0.encoded.count >> 8), UInt8(truncatingIfNeeded: $0.encoded.count)] + $0.encoded
        }
        guard !bytes.isEmpty, bytes.count <= bytesMax, let session = unsafe SSL_get_session(connection) else { return }
        unsafe _ = SSL_SESSION_set1_ticket_appdata(session, bytes, bytes.count)
    }

    static func intermediates(ofResumed connection: OpaquePointer) -> [OpenSSLObject] {
        var start: UnsafeMutableRawPointer?
        var count = 0
        guard let session = unsafe SSL_get_session(connection), unsafe SSL_SESSION_get0_ticket_appdata(session, &start, &count) == 1 else {
            return []
        }
        var rest = unsafe [UInt8](UnsafeRawBufferPointer(start: start, count: count))[...]
        var found: [OpenSSLObject?] = []
        while let high = rest.popFirst(), let low = rest.popFirst() {
            let length = Int(high) << 8 | Int(low)
            found.append(.certificate(Array(rest.prefix(length))))
            rest = rest.dropFirst(length)
        }
        return found.compactMap { $0 }
    }
}
