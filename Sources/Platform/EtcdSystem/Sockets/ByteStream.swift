import CEtcdSystem
import EtcdBase

/// The byte stream under every connection, on the server's and on the client's side: a non-blocking socket, and over it a layer
/// such as TLS, if there is one. It owns the descriptor and its registration with the event loop.
///
/// The contract is that of a level-triggered socket. The owner says by `wait(for:)` whether it wants to read, to write or both;
/// its `EventHandler` passes each readiness through `progress(_:)`, which says what may be tried. An owner may read once or until
/// the stream would block. As long as something is left to read, the handler is called again, also when the bytes are no longer in
/// the socket but held by the layer, where no event of the kernel announces them.
///
/// Confined to the loop's thread. Without a layer each operation is the system call and one comparison.
package struct ByteStream: ~Copyable {
    /// -1 once closed.
    package private(set) var descriptor: Int32
    private let layer: (any ByteStreamLayer)?
    private let loop: EventLoop
    private var registration = EventLoop.Registration.none
    /// What the owner wants to do.
    private var wanted = Readiness()
    /// What the socket is registered for. Differs from `wanted` only while the layer has to write in order to read, or the reverse.
    private var registered = Readiness()

    /// Takes over `descriptor`, whose connection may still be in progress. The layer must work on the same descriptor.
    package init(_ descriptor: Int32, layer: (any ByteStreamLayer)? = nil, loop: EventLoop) {
        self.descriptor = descriptor
        self.layer = layer
        self.loop = loop
    }

    /// What the socket carries is TLS.
    package var isSecure: Bool { layer?.isSecure ?? false }

    package var hasLayer: Bool { layer != nil }

    deinit {
        if descriptor >= 0 {
            layer?.abandon()
            ByteStream.release(descriptor, registration, loop)
        }
    }

    // MARK: Events

    /// Registers with the loop, which keeps `handler` until `close`.
    package mutating func start(_ wanted: Readiness, _ handler: any EventHandler) throws(SystemError) {
        precondition(registration == .none && descriptor >= 0, "a stream starts once")
        self.wanted = wanted
        registered = socketEvents
        registration = try loop.register(descriptor, registered, handler)
        layer?.started { [loop, registration] in loop.callAgain(registration) }
    }

    /// What the owner wants to do from now on: `readable`, `writable`, both or nothing.
    package mutating func wait(for wanted: Readiness) {
        guard wanted != self.wanted, descriptor >= 0 else { return }
        self.wanted = wanted
        settle()
    }

    /// What the owner may try, given what the loop reported.
    package func progress(_ readiness: Readiness) -> Readiness {
        guard let layer else { return readiness }
        var possible = readiness.intersection(.closed)
        if layer.holdsInput || !readiness.isDisjoint(with: layer.readWaitsFor) { possible.insert(.readable) }
        if !readiness.isDisjoint(with: layer.writeWaitsFor) { possible.insert(.writable) }
        // An owner that does not read now, because it has too much to write, must not be given more.
        return possible.intersection(wanted.union(.closed))
    }

    private var socketEvents: Readiness {
        guard let layer else { return wanted }
        var events = Readiness()
        if wanted.contains(.readable) { events.formUnion(layer.readWaitsFor) }
        if wanted.contains(.writable) { events.formUnion(layer.writeWaitsFor) }
        return events
    }

    /// Brings the registration in line with what the owner wants and the layer needs.
    private mutating func settle() {
        let events = socketEvents
        if events != registered {
            registered = events
            loop.modify(registration, descriptor, events)
        }
        if let layer, layer.holdsInput, wanted.contains(.readable) { loop.callAgain(registration) }
    }

    // MARK: Bytes

    /// Reads at most as much as the buffer holds.
    package mutating func read(into buffer: UnsafeMutableRawBufferPointer) -> Socket.Transfer {
        guard let layer else { return unsafe Socket.read(descriptor, into: buffer) }
        let result = unsafe layer.read(into: buffer)
        settle()
        return result
    }

    /// Writes some of the bytes. After `wouldBlock` the next write has to begin with the same bytes.
    package mutating func write(_ bytes: RawSpan) -> Socket.Transfer {
        guard let layer else { return Socket.write(descriptor, bytes) }
        let result = layer.write(bytes)
        settle()
        return result
    }

    /// Why the stream has `ended`, in words; nil when the peer ended it in order, or when no more is known.
    package var failure: String? { layer?.failure }

    /// The user that the other side has proved to be by its certificate; empty when it has not, or when certificates name no users.
    package var userName: String { layer?.userName ?? "" }

    /// Nil unless the other side has shown a certificate, and the connection keeps it (`TLSSettings.namesOwner`).
    package var certificateOwner: CertificateOwner? { (layer as? TLSLayer)?.certificateOwner }

    /// Ends both directions. Harmless when done before.
    package mutating func close() {
        guard descriptor >= 0 else { return }
        layer?.close()
        ByteStream.release(descriptor, registration, loop)
        descriptor = -1
        registration = .none
    }

    /// Hands the descriptor over to the caller. Requires a stream without a layer that has not been started.
    package mutating func detach() -> Int32 {
        precondition(layer == nil && registration == .none)
        defer { descriptor = -1 }
        return descriptor
    }

    private static func release(_ descriptor: Int32, _ registration: EventLoop.Registration, _ loop: EventLoop) {
        loop.unregister(registration, descriptor)
        CEtcdSystem.close(descriptor)
    }
}

/// What changes a stream's bytes between the connection and the socket, such as TLS.
///
/// The handshake belongs to the first reads and writes: until it is done they would block. Loop's thread.
package protocol ByteStreamLayer: AnyObject {
    func read(into buffer: UnsafeMutableRawBufferPointer) -> Socket.Transfer
    func write(_ bytes: RawSpan) -> Socket.Transfer
    /// The next read gives bytes, or the end, without anything new from the socket.
    var holdsInput: Bool { get }
    /// The event of the socket after which a read that would have blocked can go on: `readable`, but `writable` while the layer has
    /// to send something first.
    var readWaitsFor: Readiness { get }
    /// The same for a write.
    var writeWaitsFor: Readiness { get }
    /// Why it has `ended`, in words; nil after an orderly end.
    var failure: String? { get }
    /// The user that the other side has proved to be; empty when it has not.
    var userName: String { get }
    /// It encrypts the bytes.
    var isSecure: Bool { get }
    /// The owner waits for events from now on. A layer that waits for something besides its socket has the owner called by `callAgain`.
    func started(_ callAgain: @escaping () -> Void)
    /// Says goodbye as far as the socket takes it at once. The descriptor is closed after it.
    func close()
    /// The descriptor is about to be closed without `close`.
    func abandon()
}

extension ByteStreamLayer {
    package var userName: String { "" }
    package var isSecure: Bool { true }
    package func started(_ callAgain: @escaping () -> Void) {}
    package func abandon() {}
}
