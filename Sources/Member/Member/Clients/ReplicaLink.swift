import EtcdBase
import EtcdHTTP
import EtcdSystem
import Replica
import Service

/// A client loop's way to the replica: it gathers the requests of a turn, says whose they are, and hands them over as one batch. Loop's thread.
final class ReplicaLink {
    let loop: EventLoop
    /// Set once: the server needs its services first, and those need this.
    var server: HTTPServer!
    /// Position in `Effects.responses`.
    private let index: UInt8
    private let replica: ReplicaInbox
    /// Nil: tokens are known to the replica.
    private let signedTokens: SignedTokens?
    private var deliveredBytes = 0
    private var holdsAnswersBack: Bool = false

    // Accesses never overlap, and checking that for each request costs more than the access.
    @exclusivity(unchecked) private var uncheckedBatch = OpenBatch()
    private var batch: OpenBatch {
        @inline(__always) _read { yield unsafe uncheckedBatch }
        @inline(__always) _modify { yield unsafe &uncheckedBatch }
    }

    init(index: UInt8, loop: EventLoop, replica: ReplicaInbox, signedTokens: SignedTokens?) {
        self.index = index
        self.loop = loop
        self.replica = replica
        self.signedTokens = signedTokens
    }

    /// Adds a gRPC request to the batch of this turn, from inside the call that brings it.
    @inline(__always)
    func add(_ stream: StreamHandle, _ method: RequestMethod, _ message: RawSpan, token: RawSpan) {
        assert(loop.isOwnedByThisThread)
        let client = server.servedClient
        if client != batch.lastClient || !batch.isText(token, at: batch.lastToken) {
            batch.lastCaller = caller(stream, token: token)
            batch.lastToken = batch.lastCaller == 0 ? ByteRange() : batch.callers[Int(batch.lastCaller) - 1].token
            batch.lastClient = client
        }
        batch.add(stream.rawValue, method, message, caller: batch.lastCaller)
    }

    func add(_ stream: StreamHandle, _ method: RequestMethod, _ message: RawSpan, caller: UInt16) {
        loop.assertOwner()
        batch.add(stream.rawValue, method, message, caller: caller)
    }

    func signal(_ stream: StreamHandle, _ kind: FlowSignal.Kind) {
        loop.assertOwner()
        batch.signals.append(FlowSignal(ticket: stream.rawValue, kind))
    }

    /// The loop has taken these answers.
    func took(_ answers: borrowing ResponseBatch) {
        assert(loop.isOwnedByThisThread)
        deliveredBytes += answers.block.count
        if replica.backlog.remove(answers) { replica.post(.input(.tick)) }
    }

    /// Has the replica pause its long answers and the history for watchers while the server's clients have too much unread.
    @inline(__always)
    func passOnBackpressure() {
        guard server.holdsAnswersBack != holdsAnswersBack else { return }
        holdsAnswersBack.toggle()
        replica.backlog.note(isLoopFull: holdsAnswersBack)
        if !holdsAnswersBack { replica.post(.input(.tick)) }
    }

    /// Hands the batch to the replica.
    func send() {
        assert(loop.isOwnedByThisThread)
        guard !batch.isEmpty else { return }
        replica.bring(.requests(batch.take(loop: index, deliveredBytes: deliveredBytes, queuedBytes: server.unreadBytes)), in: loop)
    }

    // MARK: Callers

    /// The number of a stream's client in the present batch.
    func caller(_ stream: StreamHandle, token: RawSpan) -> UInt16 {
        guard let client = server.client(of: stream) else { return addCaller(Bytes(), certificateName: "", token) }
        guard client.userName.isEmpty || !server.userName(stream).isEmpty else {
            return addCaller(client.address, certificateName: "", token, connection: client.number)
        }
        return caller(client, token: token)
    }

    /// The same with the name in the connection's certificate, whatever the request is.
    func certifiedCaller(_ stream: StreamHandle, token: RawSpan) -> UInt16 {
        guard let client = server.client(of: stream) else { return addCaller(Bytes(), certificateName: "", token) }
        return caller(client, token: token)
    }

    /// The client's note holds its number, above it the number of the batch.
    private func caller(_ client: ConnectedClient, token: RawSpan) -> UInt16 {
        let known = UInt16(truncatingIfNeeded: client.note)
        if client.note >> 16 == batch.number, batch.isText(token, at: batch.callers[Int(known) - 1].token) { return known }
        let number = addCaller(client.address, certificateName: client.userName, token, connection: client.number)
        if number != 0 { client.note = batch.number << 16 | UInt64(number) }
        return number
    }

    /// The number of a client that may have left, in the present batch.
    func caller(_ client: RemoteClient) -> UInt16 {
        addCaller(client.address, certificateName: client.certificateName, client.token.span)
    }

    private func addCaller(_ address: Bytes, certificateName: String, _ token: RawSpan, connection: UInt64 = 0) -> UInt16 {
        // No client may lose its token or name because the numbers have run out.
        if batch.callers.count == UInt16.max { send() }
        let user = token.isEmpty ? nil : signedTokens?.verify(token)
        return batch.addCaller(address: address, certificateName: certificateName, token: token, user: user, connection: connection)
    }
}
