import EtcdBase
import EtcdHTTP
import EtcdWire
import Replica
import Service

/// gRPC calls as they come in.
extension ClientLoop: GRPCService {
    func route(_ path: RawSpan) -> GRPCRoute { services.route(path) }

    func hasService(_ name: RawSpan) -> Bool { services.hasService(name) }

    func unary(_ stream: StreamHandle, method: UInt8, message: RawSpan, _ metadata: borrowing CallMetadata) {
        let handler = GRPCMethod(rawValue: method)!.handler
        guard case .replica(let method) = handler else { return serve(stream, handler, message, metadata) }
        if metadata.hasLeader, !shared.expectsLeader {
            if method.isTrackable { replicaMetrics.countRefusedWrite() }
            return refuse(stream, shared.service == .fenced ? Etcdserverpb.StatusResponse.fenced : Self.noLeader)
        }
        // The programs that manage etcd take a member for usable if it answers any such read, also that of the key `health`.
        if method == .range, shared.isMereLearner, isGoClient(stream), (try? Etcdserverpb.RangeRequest.View(decoding: message))?.serializable == false
        {
            return server.fail(stream, code: LearnerRefusal.code(for: stream, of: server), message: LearnerRefusal.text)
        }
        if server.isMemoryFull, GrowingRequest.addsData(method, message) {
            return server.fail(stream, code: GRPCCode.resourceExhausted, message: GrowingRequest.refusal)
        }
        link.add(stream, method, message, token: metadata.tokenBytes)
    }

    private func isGoClient(_ stream: StreamHandle) -> Bool { server.field("user-agent", of: stream)?.contains("grpc-go/") == true }

    /// Calls that do not go to the replica as they are.
    private func serve(_ stream: StreamHandle, _ handler: MethodHandler, _ message: RawSpan, _ metadata: borrowing CallMetadata) {
        guard case .coordination(let method) = handler else {
            do throws(GRPCStatus) {
                let isServing: Bool = shared.servesClients
                let answer: Bytes =
                    handler == .health(.healthList)
                    ? HealthService.list(isServing: isServing) : try HealthService.check(message, isServing: isServing)
                return server.respond(stream, message: answer)
            } catch { return server.fail(stream, code: error.code, message: error.message) }
        }
        if shared.service.isFenced { return refuse(stream, shared.service.refusal ?? "") }
        if shared.isMereLearner { return server.fail(stream, code: LearnerRefusal.code(for: stream, of: server), message: LearnerRefusal.text) }
        if metadata.hasLeader, !shared.expectsLeader { return refuse(stream, Self.noLeader) }
        coordinated.begin(stream, method, message, token: Bytes(copying: metadata.tokenBytes))
    }

    /// Fails a unary call as unavailable. etcd's Go client repeats a write at another endpoint only after a learner's refusal, and so gets that one if the
    /// call had no effect. A voter that starts or lacks a leader keeps etcd's words: the client then waits and repeats its reads.
    func refuse(_ stream: StreamHandle, _ text: String) {
        let hadNoEffect: Bool = text == Self.noLeader || Etcdserverpb.StatusResponse.refusals.contains(text)
        guard hadNoEffect, isGoClient(stream), shared.service.refusal != nil || shared.value.isLearner
        else { return calls.finish(stream, code: GRPCCode.unavailable, text) }
        calls.finish(stream, code: LearnerRefusal.code(for: stream, of: server), LearnerRefusal.text)
    }

    func streamOpened(_ stream: StreamHandle, method: UInt8, _ metadata: borrowing CallMetadata) {
        let method = GRPCMethod(rawValue: method)!
        guard method != .healthWatch else { return calls.streams[stream] = .healthWatch(isAboutServer: false) }
        if shared.service.isFenced { return server.finish(stream, code: GRPCCode.unavailable, message: shared.service.refusal ?? "") }
        if shared.isMereLearner, method != .snapshot {
            return server.finish(stream, code: LearnerRefusal.code(for: stream, of: server), message: LearnerRefusal.text)
        }
        if method == .watch, shared.isLeftBehind {
            return server.finish(stream, code: GRPCCode.unavailable, message: Etcdserverpb.StatusResponse.diskStalled)
        }
        if metadata.hasLeader {
            // A watch waits for the first election, because etcd accepts no connection before it. The Go client would take the refusal as final.
            let awaitsFirstLeader: Bool = method == .watch && shared.service == .starting && !shared.isLeaderless
            guard shared.expectsLeader || awaitsFirstLeader else { return server.finish(stream, code: GRPCCode.unavailable, message: Self.noLeader) }
            calls.leaderBound.insert(stream)
        }
        if !metadata.tokenBytes.isEmpty { calls.tokens[stream] = Bytes(copying: metadata.tokenBytes) }
        switch method.kind {
        case .bidirectional(.keepAlive): calls.streams[stream] = .keepAlive(unanswered: 0, isEnding: false)
        case .bidirectional(.watch):
            calls.streams[stream] = .watch(unreported: 0)
            if !metadata.tokenBytes.isEmpty { link.signal(stream, .watchOpened(caller: link.caller(stream, token: metadata.tokenBytes))) }
            // Only etcd's Go client and ours send this field.
            if !metadata.clientAPIVersionBytes.isEmpty { link.signal(stream, .watchResumes) }
        case .serverStream(.leaders): calls.streams[stream] = .observe
        case .serverStream(.range): calls.streams[stream] = .range(isAsked: false)
        case .serverStream(.snapshot): calls.streams[stream] = .snapshot(nil)
        case .serverStream(.health), .unary: preconditionFailure("\(method.path) has no stream here")
        }
    }

    func streamMessage(_ stream: StreamHandle, message: RawSpan) {
        switch calls.streams[stream] {
        case .keepAlive(let unanswered, let isEnding):
            calls.streams[stream] = .keepAlive(unanswered: unanswered + 1, isEnding: isEnding)
            addStreamed(stream, .leaseKeepAlive, message)
        case .watch: addStreamed(stream, .watch, message)
        case .range(false):
            calls.streams[stream] = .range(isAsked: true)
            server.keep(stream, message.byteCount)
            addStreamed(stream, .rangeStream, message)
        case .snapshot: addStreamed(stream, .snapshot, message)
        case .healthWatch:
            do throws(GRPCStatus) {
                let name: String = try HealthService.name(in: message)
                calls.streams[stream] = .healthWatch(isAboutServer: name.isEmpty)
                server.send(stream, message: HealthService.answer(about: name, isServing: isReportedServing) ?? HealthService.unknown)
            } catch {
                calls.finish(stream, code: error.code, error.message)
            }
        case .observe: coordinated.begin(stream, .observe, message, token: calls.tokens[stream] ?? Bytes())
        case .range(true), nil: break
        }
    }

    /// Each message of a stream is sent by the user who opened it.
    private func addStreamed(_ stream: StreamHandle, _ method: RequestMethod, _ message: RawSpan) {
        if !calls.tokens.isEmpty, let token = calls.tokens[stream] {
            link.add(stream, method, message, token: token.span)
        } else {
            link.add(stream, method, message, token: RawSpan())
        }
    }

    func streamHalfClosed(_ stream: StreamHandle) {
        switch calls.streams[stream] {
        case .keepAlive(0, _): calls.finish(stream)
        case .keepAlive(let unanswered, _): calls.streams[stream] = .keepAlive(unanswered: unanswered, isEnding: true)
        // Events go on for a client that has no more to say (as in etcd), until it ends the call.
        case .watch, .snapshot, .range, .healthWatch, .observe, nil: break
        }
    }

    func streamClosed(_ stream: StreamHandle) {
        partedAnswers.forget(stream)
        if let state = calls.forget(stream) { return abandon(stream, state) }
        // Nobody has to make the answer of a unary call any more.
        if coordinated.has(stream) { coordinated.abandon(stream) } else { link.signal(stream, .answerDropped) }
    }

    func streamWritable(_ stream: StreamHandle) {
        // The server tells of room after it has ended the turn; nothing else may come for a long time.
        defer { link.send() }
        guard !partedAnswers.has(stream) else { return link.signal(stream, .partTaken) }
        switch calls.streams[stream] {
        case .range: link.signal(stream, .partTaken)
        case .watch(let unreported):
            guard unreported > 0 else { return }
            calls.streams[stream] = .watch(unreported: 0)
            link.signal(stream, .watchDrained(bytes: unreported))
        case .snapshot(let transfer?): snapshots.send(stream, transfer)
        case .observe: coordinated.reportTaken(stream)
        case .snapshot, .keepAlive, .healthWatch, nil: break
        }
    }
}
