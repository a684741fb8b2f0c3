import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import EtcdWire

/// Equal reads are sent once (`SharedReads`), and serializable ones are answered from memory if that is new enough (`ReadCache`).
///
/// Members differ in how far behind they are, and successive calls go to different ones. So that a client never goes back in time by that, an answer
/// that is older than what the client's host has seen is replaced by that of another member.
extension GRPCRelay {
    func read(_ stream: StreamHandle, _ method: GRPCMethod, _ request: Bytes, _ client: RelayClient, deadline: Instant) {
        let now = channel.loop.now
        let key = ReadKey(caller: client.caller.number, request: request)
        if Self.isSerializable(request) {
            if let answer = cache.answer(key, notBefore: clients.revision(seenBy: client.host), now: now) {
                metrics.cacheHits.add(1)
                return server.respond(stream, message: answer)
            }
            metrics.cacheMisses.add(1)
        }
        let (read, begins) = reads.add(SharedReads.Reader(stream: stream.rawValue, host: client.host), key, deadline: deadline, now: now)
        open[stream] = .read(read)
        if reads[read]?.call == nil {
            reads.set(ForwardedCall(self, method, request, of: client.caller, deadline: deadline, for: .shared(read)), of: read)
        }
        if begins { begin(read) } else { setTimer() }
    }

    static func isSerializable(_ request: Bytes) -> Bool {
        (try? Etcdserverpb.RangeRequest.View(decoding: request.span))?.serializable ?? false
    }

    private func begin(_ read: Int) {
        guard let deadline = reads[read]?.deadline, let call = reads[read]?.call else { return }
        call.deadline = deadline
        call.revisionBefore = newestRevision
        call.start()
    }

    func end(_ read: Int) {
        if let next = reads.end(read, now: channel.loop.now) { begin(next) }
    }

    func leave(_ read: Int, _ stream: StreamHandle) {
        guard reads.remove(stream: stream.rawValue, from: read) else { return }
        reads[read]?.call?.cancel()
        end(read)
    }

    // MARK: Answers

    func readAnswered(_ read: Int, _ answer: Bytes, revision: Int64) {
        guard let asked = reads[read], let begunAt = asked.begunAt else { return }
        var readers = asked.readers
        if Self.isSerializable(asked.key.request) {
            let behind = readers.filter { clients.revision(seenBy: $0.host) > revision }
            if !behind.isEmpty, asked.repetitions < repetitionsMax {
                give(answer, revision: revision, to: readers.filter { !behind.contains($0) })
                reads.repeatRead(read, for: behind, now: channel.loop.now)
                return begin(read)
            }
            if settings.requiresOrder, !behind.isEmpty {
                readers.removeAll(where: behind.contains)
                // The text of etcd's client (ErrNoGreaterRev).
                let text = "etcdclient: no cluster members have a revision higher than the previously received revision"
                for reader in behind { finish(StreamHandle(rawValue: reader.stream), GRPCStatus(code: GRPCCode.unknown, message: text)) }
            }
            cache.add(answer, to: asked.key, revision: revision, askedAt: begunAt, now: channel.loop.now)
            metrics.cacheKeys.set(Double(cache.count))
        } else if revision < asked.call?.revisionBefore ?? 0 {
            // Only a cluster that was restored from a snapshot can answer so.
            newestRevision = revision
            clients.forgetRevisions()
            cache.removeAll()
        }
        give(answer, revision: revision, to: readers)
        end(read)
    }

    /// Another member has the revision, since a client has got it from there.
    private var repetitionsMax: Int { min(10, 2 * channel.configuration.endpoints.count) }

    private func give(_ answer: Bytes, revision: Int64, to readers: [SharedReads.Reader]) {
        for reader in readers {
            let stream = StreamHandle(rawValue: reader.stream)
            open[stream] = nil
            note(revision, seenBy: reader.host)
            server.respond(stream, message: answer)
        }
    }

    func readFailed(_ read: Int, _ status: GRPCStatus) {
        for reader in reads[read]?.readers ?? [] { finish(StreamHandle(rawValue: reader.stream), status) }
        end(read)
    }

    // MARK: Time

    private func setTimer() {
        guard !isTimerSet, reads.waitingCount > 0 else { return }
        isTimerSet = true
        _ = channel.loop.schedule(channel.loop.now + .milliseconds(50), self)
    }

    func timerFired(_ tag: UInt64, now: Instant) {
        isTimerSet = false
        for read in reads.takeOverdue(now: now) { begin(read) }
        setTimer()
    }
}
