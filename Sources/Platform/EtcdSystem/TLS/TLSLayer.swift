import CEtcdOpenSSL
import CEtcdSystem
import EtcdBase

/// TLS between one connection and its socket, on the server's or the client's side.
///
/// The handshake happens inside the first reads and writes. The other side's certificate is judged within it, so that a client that
/// is refused gets an alert that says why. Only the comparison with the client's address (`ClientAddressCheck`) comes after it, because it may have
/// to ask the name service. Loop's thread.
@safe
package final class TLSLayer: ByteStreamLayer {
    private enum State {
        case handshaking
        /// The client's address is being compared with its certificate.
        case checkingAddress
        case open
        case ended
    }

    private let descriptor: Int32
    private let socket: TLSSocket
    private let context: TLSContext
    private let loop: EventLoop
    /// OpenSSL's `SSL`.
    private let session: OpaquePointer
    /// A client: the host that the server's certificate has to be valid for.
    private let host: String
    private var state = State.handshaking
    /// The client's first byte has been looked at.
    private var isKnownAsTLS: Bool
    /// The last read has found nothing more.
    private var isDrained = true
    package private(set) var readWaitsFor = Readiness.readable
    /// A client waits until it is connected before it can begin.
    package private(set) var writeWaitsFor: Readiness
    package private(set) var failure: String?
    /// Why the other side's certificate was refused.
    private var refusal: String?
    /// The other side's certificates, its own first, from when `judge` has accepted them to the end of the handshake.
    private var accepted: [Certificate] = []
    private var peerName = ""
    /// With `TLSSettings.namesOwner`: the other side's certificate.
    private var kept: Certificate?
    /// Set while the descriptor is among them.
    private var openConnections: OpenConnections?
    private var callAgain: () -> Void = {}
    /// Is kept until the end, because it must not be released while it calls.
    private var addressCheck: AnyObject?
    /// Gets the other side's certificates before they are judged.
    package var onCertificates: (([CertificateSummary]) -> Void)?

    /// The server's side of an accepted connection.
    package convenience init(accepted descriptor: Int32, _ context: TLSContext, loop: EventLoop) throws(SystemError) {
        precondition(context.role == .server)
        try self.init(descriptor, context, loop, host: "")
        unsafe SSL_set_accept_state(session)
    }

    /// The client's side of a connection to `host`, a name or a numeric address. `application` is the protocol to agree on (ALPN).
    package convenience init(
        connecting descriptor: Int32, to host: String, application: String?, _ context: TLSContext, loop: EventLoop
    ) throws(SystemError) {
        precondition(context.role == .client)
        try self.init(descriptor, context, loop, host: host)
        unsafe SSL_set_connect_state(session)
        // Numeric addresses are not sent (RFC 6066 §3), nor is the dot that may end a name.
        let name = host.hasSuffix(".") ? String(host.dropLast()) : host
        if !name.isEmpty, SocketAddress(numericHost: name, port: 0) == nil { unsafe _ = copenssl_set_server_name(session, name) }
        if let application {
            let list = [UInt8(application.utf8.count)] + Array(application.utf8)
            unsafe _ = SSL_set_alpn_protos(session, list, UInt32(list.count))
        }
    }

    private init(_ descriptor: Int32, _ context: TLSContext, _ loop: EventLoop, host: String) throws(SystemError) {
        guard let session = unsafe SSL_new(context.pointer) else { throw SystemError("begin TLS", code: ENOMEM) }
        let socket = TLSSocket(descriptor)
        guard let bio = unsafe socket.makeBIO() else {
            unsafe SSL_free(session)
            throw SystemError("begin TLS", code: ENOMEM)
        }
        unsafe SSL_set_bio(session, bio, bio)
        self.socket = socket
        unsafe self.session = session
        self.descriptor = descriptor
        self.context = context
        self.loop = loop
        self.host = host
        isKnownAsTLS = context.role == .client
        writeWaitsFor = context.role == .client ? .writable : .readable
        // The session ends with this object, and its callbacks run inside this object's calls.
        unsafe _ = SSL_set_ex_data(session, 0, Unmanaged.passUnretained(self).toOpaque())
    }

    deinit { unsafe SSL_free(session) }

    package func started(_ callAgain: @escaping () -> Void) { self.callAgain = callAgain }

    // MARK: Bytes

    package var holdsInput: Bool {
        switch state {
        case .ended: true
        // Half a record counts too. Then the next read finds that out.
        case .open: unsafe !isDrained && SSL_has_pending(session) == 1
        case .handshaking, .checkingAddress: false
        }
    }

    package func read(into buffer: UnsafeMutableRawBufferPointer) -> Socket.Transfer {
        guard isOpen() else { return blockedOrEnded }
        var total = 0
        isDrained = false
        while total < buffer.count, total == 0 || holdsInput {
            var count = 0
            ERR_clear_error()
            let result = unsafe SSL_read_ex(session, buffer.baseAddress.unsafelyUnwrapped + total, buffer.count - total, &count)
            if result == 1 {
                total += count
                continue
            }
            guard let event = awaitedEvent(result) else { break }
            readWaitsFor = event
            isDrained = true
            return total > 0 ? .bytes(total) : .wouldBlock
        }
        readWaitsFor = .readable
        return total > 0 ? .bytes(total) : .ended
    }

    package func write(_ bytes: RawSpan) -> Socket.Transfer {
        guard isOpen() else { return blockedOrEnded }
        let written = unsafe bytes.withUnsafeBytes { bytes in
            var total = 0
            while total < bytes.count {
                var count = 0
                ERR_clear_error()
                // Takes one record at a time, of up to 16 KiB.
                socket.hasMoreRecords = bytes.count - total > 16 << 10
                let result = unsafe SSL_write_ex(session, bytes.baseAddress.unsafelyUnwrapped + total, bytes.count - total, &count)
                if result == 1 {
                    total += count
                    continue
                }
                if let event = awaitedEvent(result) { writeWaitsFor = event }
                socket.flush()
                break
            }
            return total
        }
        if written == bytes.byteCount { writeWaitsFor = .writable }
        return written > 0 ? .bytes(written) : blockedOrEnded
    }

    private var blockedOrEnded: Socket.Transfer { if case .ended = state { .ended } else { .wouldBlock } }

    /// The event after which an operation that has not succeeded can go on. Nil: the connection has ended, and why is known now.
    private func awaitedEvent(_ result: Int32) -> Readiness? {
        switch unsafe SSL_get_error(session, result) {
        case SSL_ERROR_WANT_READ: return .readable
        case SSL_ERROR_WANT_WRITE: return .writable
        case SSL_ERROR_ZERO_RETURN: end(nil)
        default: end(refusal ?? TLSFailure.text(OpenSSL.takeError()))
        }
        return nil
    }

    private func end(_ reason: String?) {
        state = .ended
        failure = reason
        readWaitsFor = .readable
        writeWaitsFor = .writable
    }

    /// Says that nothing follows, unless the connection is broken already.
    package func close() {
        callAgain = {}
        abandon()
        guard case .open = state else { return }
        state = .ended
        ERR_clear_error()
        unsafe _ = SSL_shutdown(session)
        ERR_clear_error()
    }

    package func abandon() { openConnections.take()?.remove(descriptor) }

    // MARK: Handshake

    /// Whether bytes can pass. Takes the handshake as far as it gets.
    private func isOpen() -> Bool {
        socket.allowReads()
        switch state {
        case .open: return true
        case .handshaking: return shakeHands()
        case .checkingAddress:
            // No event is waited for now, so that this call means that the connection is broken.
            end("EOF")
            return false
        case .ended: return false
        }
    }

    private func shakeHands() -> Bool {
        guard isKnownAsTLS || speaksTLS(), loop.hasTimeForLongWork else { return false }
        let begun = Clock.now
        ERR_clear_error()
        let result = unsafe SSL_do_handshake(session)
        loop.didLongWork(Clock.now - begun)
        guard result == 1 else {
            guard let event = awaitedEvent(result) else {
                // So that the other side gets the alert. OpenSSL 3.5 does not read ahead during a handshake, and leaves bytes behind.
                Socket.dropInput(descriptor)
                return false
            }
            readWaitsFor = event
            writeWaitsFor = event
            return false
        }
        readWaitsFor = .readable
        writeWaitsFor = .writable
        return admits()
    }

    /// Looks at a client's first byte. One that speaks plain HTTP gets an answer in plain HTTP, the same as from Go's servers.
    private func speaksTLS() -> Bool {
        switch Socket.peek(descriptor) {
        case .wouldBlock: return false
        case .ended: end("EOF")
        case .byte(UInt8(ascii: "A")...UInt8(ascii: "Z")):
            end("the client speaks plain HTTP, and this address takes only TLS (https)")
            Socket.sayGoodbye(descriptor, "HTTP/1.0 400 Bad Request\r\n\r\nClient sent an HTTP request to an HTTPS server.\n")
        case .byte:
            isKnownAsTLS = true
            return true
        }
        return false
    }

    /// The handshake is complete: what cannot be judged within it.
    private func admits() -> Bool {
        state = .open
        guard context.settings.verifiesPeer else { return true }
        if context.settings.admitsAnonymous, unsafe SSL_get0_peer_certificate(session) == nil { return true }
        // A resumed session brings the certificate of the first handshake, judged by the same rules. Only time has passed.
        let isResumed = unsafe SSL_session_reused(session) == 1
        var chain = exchange(&accepted, with: [])
        if isResumed, let found = unsafe SSL_get0_peer_certificate(session), let own = try? unsafe Certificate(found) { chain = [own] }
        guard let certificate = chain.first, !isResumed || certificate.secondsLeft > 0 else {
            end(isResumed ? "tls: the certificate has expired since the session began" : "tls: the certificate was not verified")
            return false
        }
        if context.settings.unitOfUsers.map({ $0 == certificate.subject.unit }) ?? true { peerName = certificate.commonName }
        if context.settings.namesOwner { kept = certificate }
        openConnections = context.openConnections
        let intermediates = isResumed ? unsafe TicketChain.intermediates(ofResumed: session) : []
        if let fault = openConnections?.add(descriptor, chain: chain.compactMap(\.decoded) + intermediates, acceptedBy: context) {
            end("tls: \(fault)")
            return false
        }
        guard context.settings.checksClientAddress else { return true }
        guard let address = Socket.peerAddress(descriptor) else {
            // A connection that was reset has no address any more. What it has sent must not be read without the comparison.
            end("EOF")
            return false
        }
        guard address.isTCP else { return true }
        state = .checkingAddress
        readWaitsFor = []
        writeWaitsFor = []
        addressCheck = context.beginAddressCheck(address, certificate, loop) { [weak self] refusal in self?.addressChecked(refusal) }
        // Mostly the answer is there already.
        if case .open = state { return true } else { return false }
    }

    private func addressChecked(_ refusal: String?) {
        guard case .checkingAddress = state else { return }
        state = .open
        readWaitsFor = .readable
        writeWaitsFor = .writable
        if let refusal { end(refusal) }
        callAgain()
    }

    // MARK: Certificates

    /// The common name in the client's certificate, where it names a user.
    package var userName: String {
        guard context.settings.namesUsers, case .open = state else { return "" }
        return peerName
    }

    package var certificateOwner: CertificateOwner? { kept.map(CertificateOwner.init) }

    /// Is called by OpenSSL during the handshake, in place of its own verification of the other side's certificates. Returns 1 to go on.
    static func judge(_ store: OpaquePointer?) -> Int32 {
        guard let store = unsafe store,
            let session = unsafe X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx()),
            let layer = unsafe SSL_get_ex_data(OpaquePointer(session), 0), let sent = unsafe X509_STORE_CTX_get0_untrusted(store)
        else { return 0 }
        unsafe copenssl_ignore_key_usage(X509_STORE_CTX_get0_cert(store))
        let code = unsafe Unmanaged<TLSLayer>.fromOpaque(layer)._withUnsafeGuaranteedRef { unsafe $0.judge(sent: sent) }
        unsafe X509_STORE_CTX_set_error(store, code)
        return code == X509_V_OK ? 1 : 0
    }

    /// Returns OpenSSL's number for the fault.
    private func judge(sent: OpaquePointer) -> Int32 {
        onCertificates?(unsafe CertificateSummary.all(sent: sent))
        guard context.settings.verifiesPeer else { return X509_V_OK }
        do throws(CertificateFault) { accepted = try unsafe context.verify(sent: sent, host: host) } catch {
            refusal = "tls: \(error)"
            return error.code
        }
        if context.role == .server { unsafe TicketChain.store(accepted.dropFirst(), in: session) }
        return X509_V_OK
    }

    /// HTTP/2 is preferred. A client that offers neither it nor HTTP/1.1 is refused (RFC 7301 §3.2).
    static func selectProtocol(
        _ chosen: UnsafeMutablePointer<UnsafePointer<UInt8>?>?, _ chosenCount: UnsafeMutablePointer<UInt8>?, _ offered: UnsafePointer<UInt8>?,
        _ offeredCount: UInt32
    ) -> Int32 {
        guard let offered = unsafe offered else { return SSL_TLSEXT_ERR_NOACK }
        let list = unsafe UnsafeBufferPointer(start: offered, count: Int(offeredCount))
        for wanted in ["h2", "http/1.1"] {
            var position = 0
            while position < list.count {
                let count = unsafe Int(list[position])
                guard position + 1 + count <= list.count else { break }
                if unsafe list[(position + 1)..<(position + 1 + count)].elementsEqual(wanted.utf8) {
                    unsafe chosen?.pointee = offered + position + 1
                    unsafe chosenCount?.pointee = UInt8(count)
                    return SSL_TLSEXT_ERR_OK
                }
                position += 1 + count
            }
        }
        return SSL_TLSEXT_ERR_ALERT_FATAL
    }
}
