import CommandLine
import EtcdBase
import EtcdHTTP
import EtcdSystem
import EtcdWire
import Gateway
import Service

/// Answers the requests under `/ui` that `ConsoleGate` has admitted and that are no gRPC calls. It checks nothing of what the gate checks, so a
/// server needs both. One for each server, on its loop's thread.
package final class ConsolePages: HTTPService, TurnHandler {
    /// Decodes values and files for all loops, so that none waits for a large one.
    private static let decoder = ClientWorker(queueMax: 8)

    private let settings: ConsoleSettings
    private let next: (any HTTPService)?
    /// From other threads.
    private let answers: Mailbox<(StreamHandle, PlainAnswer)>
    /// Set once: the server needs its services first.
    package unowned var server: HTTPServer!

    /// `next` gets the requests outside `/ui`, and those of the console for the v2 API.
    package init(_ settings: ConsoleSettings, loop: EventLoop, next: (any HTTPService)?) {
        self.settings = settings
        self.next = next
        answers = Mailbox(waker: loop.waker)
        loop.addTurnHandler(self, phase: .receive)
    }

    package func request(_ stream: StreamHandle, _ request: HTTPRequest) {
        if Self.isBrowserAtRoot(request) { return send(stream, PlainAnswer(status: 302, headers: [("Location", "ui/")])) }
        guard let route = ConsoleRoute(request.target) else { return pass(stream, request) }
        switch route {
        case .entrance: send(stream, PlainAnswer(status: 301, headers: [("Location", "ui/")]))
        case .file(let path): send(stream, WebFile.all[path]?.answer(to: request) ?? Self.notFound)
        case .about: send(stream, about(request))
        case .session: send(stream, session(request))
        case .decode: decode(stream) { ValueDecoding.answer(to: request.body) }
        case .importFile: decode(stream) { ImportReading.answer(to: request) }
        case .keysV2(let target): passV2(stream, request, target)
        case _ where settings.hasNamespace && [.doctor, .leader, .watches, .defragment].contains(route):
            send(stream, Failure.answer(GRPCCode.permissionDenied, "this proxy serves only a namespace: open the console of a member for this"))
        case .cluster, .doctor, .leader, .top, .watches, .timeline, .defragment:
            guard let cluster = settings.cluster else {
                return send(stream, Failure.answer(GRPCCode.unimplemented, "this console does not know a cluster"))
            }
            cluster.ask(route, request, later(stream))
        case .call, .unknown: send(stream, ConsoleGate.unknown)
        }
    }

    /// Programs get 404 there, as from etcd.
    private static func isBrowserAtRoot(_ request: HTTPRequest) -> Bool {
        guard request.path == "/", ["GET", "HEAD"].contains(request.method) else { return false }
        return request.header("accept")?.contains("text/html") == true
    }

    package func requestClosed(_ stream: StreamHandle) { next?.requestClosed(stream) }
    package func responseWritable(_ stream: StreamHandle) { next?.responseWritable(stream) }

    // MARK: Answers

    static var notFound: PlainAnswer { plain(404, PageReply.notFoundText) }

    /// For `/ui` on a server without the console. It begins like etcd's answer.
    package static var turnedOff: PlainAnswer { plain(404, PageReply.notFoundText + "The console is off: start this server with --enable-ui.\n") }

    private static func plain(_ status: Int, _ text: String) -> PlainAnswer {
        PlainAnswer(status: status, headers: [("Content-Type", "text/plain; charset=utf-8")], body: Bytes(text))
    }

    private func send(_ stream: StreamHandle, _ answer: PlainAnswer) {
        server.respond(stream, status: answer.status, headers: answer.headers, body: answer.body)
    }

    /// Lets any thread answer the request. Nothing happens if its client has left.
    private func later(_ stream: StreamHandle) -> @Sendable (PlainAnswer) -> Void { { [answers] in answers.post((stream, $0)) } }

    package func turn(now: Instant) {
        guard answers.hasItems else { return }
        var arrived: [(StreamHandle, PlainAnswer)] = []
        answers.drain(into: &arrived)
        for (stream, answer) in arrived { send(stream, answer) }
    }

    // MARK: The API

    private func about(_ request: HTTPRequest) -> PlainAnswer {
        let needsSecret = settings.sessions?.has(request.header(HTTPRequest.consoleHeader) ?? "") == false
        return JSONWriter.answer { json in
            json.field("served_by", always: settings.servedBy.rawValue)
            json.field("needs_secret", always: needsSecret)
            if !needsSecret {
                json.field("name", always: settings.name)
                json.field("version", always: Release.version)
                json.field("read_only", always: settings.isReadOnly)
                json.field("has_v2", always: settings.hasV2)
                json.field("has_namespace", bool: settings.hasNamespace)
                json.field("user", always: settings.user)
            }
        }
    }

    private func session(_ request: HTTPRequest) -> PlainAnswer {
        guard let sessions = settings.sessions else { return Failure.answer(GRPCCode.unimplemented, "only etcdctl ui has sessions") }
        var secret = ""
        do throws(JSONError) {
            var reader = try JSONReader(request.body.span)
            var seen: UInt64 = 0
            try reader.open()
            while try reader.next("secret", &seen) != nil { secret = try reader.string() ?? "" }
        } catch {
            return Failure.answer(GRPCCode.invalidArgument, "\(error)")
        }
        guard let session = sessions.exchange(secret) else {
            return Failure.answer(GRPCCode.unauthenticated, "this secret is wrong or has been used: open the last address that etcdctl has printed")
        }
        return JSONWriter.answer { $0.field("session", always: session) }
    }

    private func decode(_ stream: StreamHandle, _ work: @escaping @Sendable () -> PlainAnswer) {
        let done = later(stream)
        guard !Self.decoder.submit({ done(work()) }) else { return }
        send(stream, Failure.answer(GRPCCode.resourceExhausted, "too many values are waiting to be decoded: try again"))
    }

    private func pass(_ stream: StreamHandle, _ request: HTTPRequest) {
        guard let next else { return send(stream, Self.notFound) }
        next.request(stream, request)
    }

    private func passV2(_ stream: StreamHandle, _ request: HTTPRequest, _ target: String) {
        guard settings.hasV2 else { return send(stream, Failure.answer(GRPCCode.unimplemented, "this console has no v2 API")) }
        var request = request
        request.target = target
        // The page leaves the field Authorization to a reverse proxy.
        let login: String? = request.header("x-etcd-login")
        // The page has been checked, and a member behind a proxy would refuse it. The session stays in this process.
        request.headers = request.headers.filter { ["content-type", "x-forwarded-for"].contains($0.name) }
        if let login, login != "none" {
            request.headers.append(("authorization", login))
            if request.token.isEmpty { request.token = Bytes(login) }
        }
        request.headers.append((HTTPRequest.consoleHeader, "1"))
        pass(stream, request)
    }
}
