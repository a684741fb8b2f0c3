import EtcdBase
import EtcdHTTP
import EtcdSystem
import Raft
import Replica

/// What peers ask of this member, and the checks on it, in etcd's order and words (formats.md §7.1, http.tsv).
extension PeerTransport: HTTPService, HTTPUploadService, HTTPServerDelegate {
    package func refused(_ connection: RefusedConnection) { turnedAway.note(connection, now: loop.now) }

    package func turnEnded() { tellLost() }
    package func drained() {}
    package func disconnected(_ client: DisconnectedClient) { turnedAway.note(client, now: loop.now) }

    package func requestClosed(_ stream: StreamHandle) {
        requests[stream] = nil
        if let receiver = receivers.removeValue(forKey: stream) {
            receiver.database?.abandon()
            ended(receiver, succeeded: false)
        }
        writer(stream)?.closed()
    }

    /// Links are bounded by their writers, and every other response is complete when it is given.
    package func responseWritable(_ stream: StreamHandle) {}

    package func request(_ stream: StreamHandle, _ request: HTTPRequest) {
        guard !isTakenByOwner(stream, request) else { return }
        let path = request.path
        switch path {
        case "/raft": receivePipeline(stream, request)
        case "/raft/probing": respond(stream, 200, PeerProbe.answer, [("Content-Type", "text/plain; charset=utf-8")])
        // Over HTTP/1.1 a POST with a body is delivered by `requestBegan` instead.
        case "/raft/snapshot":
            guard allow("POST", stream, request), agree(stream, request) else { return }
            refuse(stream, 400, "failed to decode raft message (EOF)")
        case _ where path.hasPrefix("/raft/stream/"): openStream(stream, request, path)
        default: answerMember(stream, request, path)
        }
    }

    // MARK: Answers

    var clusterHeader: (String, String) { ("X-Etcd-Cluster-ID", identity.clusterID.hex) }

    func respond(_ stream: StreamHandle, _ status: Int, _ body: Bytes, _ headers: [(String, String)] = []) {
        server?.respond(stream, status: status, headers: headers + answerHeaders, body: body)
    }

    /// As Go's `http.Error`.
    func refuse(_ stream: StreamHandle, _ status: Int, _ text: String, _ headers: [(String, String)] = []) {
        let all = headers + [("Content-Type", "text/plain; charset=utf-8"), ("X-Content-Type-Options", "nosniff")]
        respond(stream, status, Bytes(text.hasSuffix("\n") ? text : text + "\n"), all)
    }

    /// False when the request has another method and was answered with an error.
    func allow(_ method: String, _ stream: StreamHandle, _ request: HTTPRequest, _ text: String = "Method Not Allowed") -> Bool {
        guard request.method != method else { return true }
        refuse(stream, 405, text, [("Allow", method)])
        return false
    }

    /// Whether the sender's version and cluster are those of a peer. False: the request was answered with an error.
    private func agree(_ stream: StreamHandle, _ request: HTTPRequest, _ headers: [(String, String)] = []) -> Bool {
        guard let reason = PeerHeaders.refusal(request, identity) else { return isSameDirectory(stream, request, headers) }
        logRefusal(reason, request)
        refuse(stream, 412, reason, headers + [clusterHeader])
        return false
    }

    private func logRefusal(_ reason: String, _ request: HTTPRequest) {
        let sender = request.header("x-server-from") ?? ""
        guard mayLog("\(reason) \(sender.prefix(16))") else { return }
        logger.warn(
            "request was refused: \(reason)",
            [
                "local-member-id": "\(identity.memberID.hex)", "local-member-cluster-id": "\(identity.clusterID.hex)",
                "local-member-server-version": "\(identity.serverVersion)", "remote-peer-server-name": "\(sender)",
                "remote-peer-server-version": "\(request.header("x-server-version") ?? "")",
                "remote-peer-cluster-id": "\(request.header("x-etcd-cluster-id") ?? "")",
            ])
    }

    // MARK: Streams

    private func openStream(_ stream: StreamHandle, _ request: HTTPRequest, _ path: String) {
        let headers = [("X-Server-Version", identity.serverVersion), clusterHeader]
        guard allow("GET", stream, request), agree(stream, request, [headers[0]]) else { return }
        let parts = path.split(separator: "/", omittingEmptySubsequences: true)
        guard parts.count == 4, let kind = [StreamKind.message, .append].first(where: { path.hasPrefix($0.endpoint + "/") }) else {
            return refuse(stream, 404, "invalid path", headers)
        }
        guard let from = PeerHeaders.member(parts[3]) else { return refuse(stream, 404, "invalid from", headers) }
        guard !removed.contains(from) else {
            if mayLog("rejected \(from.hex)") {
                logger.warn("rejected stream from remote peer because it was removed", ["remote-peer-id": "\(from.hex)"])
            }
            let spare = delegate.spare(replacing: from).map { [(PeerHeaders.spareName, $0.hex)] } ?? []
            return refuse(stream, 410, "removed member", headers + spare)
        }
        guard let peer = link(to: from) else {
            inquire(request)
            return refuse(stream, 404, "error sender not found", headers)
        }
        guard request.header("x-raft-to") == identity.memberID.hex else { return refuse(stream, 412, "to field mismatch", headers) }
        guard !peer.isAnswered(byOtherThan: request.header(PeerHeaders.processName.lowercased())) else {
            return refuseSecondProcess(stream, of: from, headers)
        }
        let writer: StreamWriter = kind == .append ? peer.appends : peer.messages
        if let present = writer.handle, let server {
            let (old, new) = (server.clientAddress(present).string, server.clientAddress(stream).string)
            guard !peer.keeps(old, against: new) else {
                if mayLog("second \(from.hex)") {
                    logger.warn(
                        "refused a stream in the name of a member that is connected from another address",
                        ["remote-peer-id": "\(from.hex)", "address": "\(new)", "connected-from": "\(old)"])
                }
                return refuse(stream, 503, "the member is connected from another address", headers)
            }
        }
        server?.begin(stream, status: 200, headers: headers + answerHeaders)
        server?.reservePlace(of: stream)
        server?.limitUnacknowledged(of: stream, to: limits.acknowledgementTimeout)
        attach(stream, writer)
        peer.isGoMember = request.header(PeerHeaders.incarnationName.lowercased()) == nil
        peer.takesStreamedCalls = request.header(PeerHeaders.callsName.lowercased()) == "1"
        peer.isHeardOf()
    }

    private func refuseSecondProcess(_ stream: StreamHandle, of member: MemberID, _ headers: [(String, String)]) {
        let reason: String =
            "member \(member.hex) already runs in another process. If this process runs on a copy of that member's data directory, stop it, and "
            + "add it as a new member"
        if mayLog("copy \(member.hex)") {
            let address: String = server?.clientAddress(stream).string ?? ""
            logger.warn("refused a second process with a member's id", ["remote-peer-id": "\(member.hex)", "address": "\(address)"])
        }
        refuse(stream, 503, reason, headers)
    }

    // MARK: Pipeline

    private func receivePipeline(_ stream: StreamHandle, _ request: HTTPRequest) {
        guard allow("POST", stream, request), agree(stream, request) else { return }
        inquire(request)
        let message: Message
        do throws(PeerCodecError) { message = try RaftpbCodec.decode(request.body, limits: limits.codec) } catch {
            // etcd ignores well-formed messages that must not travel between members.
            if case .unknownKind = error { return respond(stream, 204, Bytes(), [clusterHeader]) }
            if let sender = sender(of: request), let link = peers[sender] { link.metrics.receivedFailures.add() }
            return refuse(stream, 400, "error unmarshalling raft message", [clusterHeader])
        }
        if let link = peers[message.from] { link.metrics.receivedBytes.add(UInt64(request.body.count)) }
        guard mismatch(message) == nil, message.kind != .snapshot else {
            server?.begin(stream, status: 500, headers: [clusterHeader, ("Content-Type", "text/plain; charset=utf-8")])
            server?.write(stream, body: Bytes("error processing raft message\n"))
            server?.abort(stream)
            return
        }
        if let objection = objection(to: message, request) {
            if mayLog("posted: \(objection)") {
                // No warning: it also happens for a moment when members start, and Raft sends again.
                logger.info(
                    "dropped a raft message: \(objection)",
                    [
                        "remote-peer-id": "\(message.from.hex)", "type": "\(message.kind)",
                        "address": "\(server?.clientAddress(stream).string ?? "")",
                    ])
            }
            // After any other status a Go member counts this one as disconnected, until one of their streams is opened again.
            return respond(stream, 204, Bytes(), [clusterHeader, (PeerHeaders.droppedName, objection)])
        }
        posted(message)
        respond(stream, 204, Bytes(), [clusterHeader])
    }

    /// Why a message is ignored, if it is.
    private func mismatch(_ message: Message) -> String? {
        if removed.contains(message.from) { return "cannot process message from removed member" }
        if message.to != identity.memberID { return "cannot process message to mismatch member" }
        return nil
    }

    // MARK: Snapshots

    package func takesBody(of target: String) -> Bool { target == "/raft/snapshot" }

    package func requestBegan(_ stream: StreamHandle, _ request: HTTPRequest) {
        guard !isTakenByOwner(stream, request), allow("POST", stream, request), agree(stream, request) else { return }
        inquire(request)
        let sender = sender(of: request) ?? .zero
        guard link(to: sender) != nil else {
            return refuse(stream, 500, "failed to process raft message (the sender is not known to be a member)", [clusterHeader])
        }
        guard makeRoomForDatabase() else {
            peers[sender]?.refusedAt = loop.now
            return refuse(stream, 500, "failed to save KV snapshot (\(databasesChecked) others are being checked)", [clusterHeader])
        }
        receiverNumber += 1
        receivers[stream] = SnapshotReceiver(
            sender: sender, stream: stream, directory: snapshotDirectory, number: receiverNumber, limits: limits, news: receiverNews)
        peers[sender]?.metrics.snapshotsComing.add(1)
        logger.info(
            "receiving database snapshot",
            ["local-member-id": "\(identity.memberID.hex)", "remote-snapshot-sender-id": "\(sender.hex)"])
    }

    /// Anybody can hold a place and send next to nothing. So the slowest has to go if there is no other place.
    private func makeRoomForDatabase() -> Bool {
        let coming = receivers.filter { !$0.value.isComplete }
        guard coming.count + databasesChecked >= limits.snapshotsReceivedMax else { return true }
        guard let (stream, receiver) = coming.min(by: { $0.value.bytesPerSecond < $1.value.bytesPerSecond }) else { return false }
        fail(stream, receiver, SnapshotReceiver.saveFailed("another database came, and this one was the slowest"))
        return true
    }

    package func requestBody(_ stream: StreamHandle, _ bytes: RawSpan) {
        guard let receiver = receivers[stream] else { return }
        do throws(SnapshotReceiver.Refusal) {
            try receiver.receive(bytes) { (message: Message) throws(SnapshotReceiver.Refusal) in
                let isOther = message.from != receiver.sender
                guard let reason = mismatch(message) ?? (isOther ? "another sender" : delegate.objection(toSnapshot: message)) else { return }
                throw SnapshotReceiver.Refusal(status: 500, text: "failed to process raft message (\(reason))")
            }
        } catch { return fail(stream, receiver, error) }
        holdBackIfNeeded(stream)
    }

    /// What the disk has not taken yet is in memory, and the system would write it all at once.
    func holdBackIfNeeded(_ stream: StreamHandle) {
        guard let receiver = receivers[stream], receiver.isAheadOfDisk != receiver.isHeldBack else { return }
        receiver.isHeldBack.toggle()
        server?.holdBack(stream, receiver.isHeldBack)
    }

    package func requestEnded(_ stream: StreamHandle) {
        guard let receiver = receivers[stream] else { return }
        do throws(SnapshotReceiver.Refusal) {
            try receiver.save(check: delegate.databaseCheck)
            databasesChecked += 1
        } catch { fail(stream, receiver, error) }
    }

    /// After an election the new leader decides what this member gets. The rest of an earlier database would only take up disk and network.
    func endOutdatedTransfers() {
        for (stream, receiver) in receivers {
            guard let message = receiver.message, delegate.isOutdated(snapshot: message) else { continue }
            receiver.database?.abandon()
            fail(stream, receiver, SnapshotReceiver.Refusal(status: 500, text: "failed to process raft message (its term is over)"))
        }
    }

    private func fail(_ stream: StreamHandle, _ receiver: SnapshotReceiver, _ refusal: SnapshotReceiver.Refusal) {
        receivers[stream] = nil
        server?.holdBack(stream, false)
        ended(receiver, succeeded: false)
        logger.warn(
            "failed to receive database snapshot",
            ["remote-snapshot-sender-id": "\(receiver.sender.hex)", "bytes": .int(receiver.bytes), "error": "\(refusal.text)"])
        peers[receiver.sender]?.refusedAt = loop.now
        refuse(stream, refusal.status, refusal.text, [clusterHeader])
    }

    /// The attempt to make the file durable has ended.
    func finish(_ result: SnapshotReceiver.Saved) {
        databasesChecked -= 1
        guard let receiver = receivers[result.stream] else { return }
        if let failure = result.failure { return fail(result.stream, receiver, SnapshotReceiver.saveFailed(failure)) }
        receivers[result.stream] = nil
        receivedDatabases.sync.observe(result.syncTook.seconds)
        receivedDatabases.save.observe((Clock.now - receiver.started).seconds)
        ended(receiver, succeeded: true)
        guard let message = receiver.message, let database = receiver.database else { return }
        logger.info(
            "received and saved database snapshot",
            [
                "remote-snapshot-sender-id": "\(receiver.sender.hex)", "path": "\(database.path)", "bytes": .int(receiver.bytes),
                "took": .interval(Clock.now - receiver.started),
            ])
        delegate.received(snapshot: message, SnapshotFile(content: database, bytes: Int64(receiver.bytes), version: ""))
        respond(result.stream, 204, Bytes(), [clusterHeader])
    }

    private func ended(_ receiver: SnapshotReceiver, succeeded: Bool) {
        guard let metrics = peers[receiver.sender]?.metrics else { return }
        metrics.snapshotsComing.add(-1)
        if succeeded {
            metrics.snapshotsReceived.add()
            metrics.snapshotReceiveSeconds.observe((Clock.now - receiver.started).seconds)
            metrics.receivedBytes.add(UInt64(receiver.bytes))
        } else {
            metrics.snapshotReceiveFailures.add()
        }
    }
}
