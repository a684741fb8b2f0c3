import Doctor
import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdNetwork
import EtcdSystem
import EtcdWire
import Gateway
import Synchronization

/// Takes the console's questions about the cluster as a whole, and hands them to a `ClusterObserver` on a thread that starts with the first
/// one. One for each process. Any thread.
package final class ClusterDesk: Sendable {
    package struct Settings: Sendable {
        /// Its endpoints and the members' advertised client URLs are all that is ever connected to.
        var client: ClientConfiguration
        /// Opens connections for HTTP/1.1.
        let httpDialer: Dialer
        /// The same for requests without a token; nil: `httpDialer`.
        package var anonymousDialer: Dialer?
        /// A caller without a token acts as the user or the certificate of the client's configuration. Otherwise these never count.
        package var hasOwnUser = false
        /// Tokens arrive over TLS or go to the endpoints with it, and so are not sent to an advertised URL without it.
        package var requiresTLS: Bool
        /// What comes before all keys that the callers may see.
        package var namespace: [UInt8] = []
        package var member: ServingMember?

        /// `client` needs its dialer.
        package init(_ client: ClientConfiguration, httpDialer: Dialer) {
            self.client = client
            self.httpDialer = httpDialer
            requiresTLS = false
            setEndpoints(client.endpoints)
        }

        /// For a member, whose only endpoint is its own listener.
        package init(url: String, dialer: Dialer, httpDialer: Dialer) {
            var client = ClientConfiguration(endpoints: [Endpoint(url)])
            client.dialer = dialer
            self.init(client, httpDialer: httpDialer)
        }

        mutating func setEndpoints(_ endpoints: [Endpoint]) {
            client.endpoints = endpoints
            if endpoints.contains(where: client.usesTLS) { requiresTLS = true }
        }

        /// Why no token may go there; nil: it may.
        func objection(to endpoint: Endpoint) -> String? { requiresTLS ? client.objection(to: endpoint) : nil }
    }

    /// The member that serves the console. The only configured endpoint is its own listener.
    package struct ServingMember: Sendable {
        package typealias View = (members: [Etcdserverpb.Member], leader: UInt64, term: UInt64)

        let id: UInt64
        let clusterID: UInt64
        /// Its listener for plain HTTP, which may be another than that for gRPC.
        let pages: Endpoint
        /// The field Host for that listener, if it takes only certain names.
        package var pagesHost: String?
        let view: @Sendable () -> View
        let metrics: @Sendable () -> String

        package init(id: UInt64, clusterID: UInt64, pagesURL: String, view: @escaping @Sendable () -> View, metrics: @escaping @Sendable () -> String)
        {
            self.id = id
            self.clusterID = clusterID
            pages = Endpoint(pagesURL)
            self.view = view
            self.metrics = metrics
        }
    }

    enum Question: Sendable {
        case cluster(since: Int64)
        case doctor(isFresh: Bool)
        case leader(target: UInt64)
        case defragment(target: UInt64)
        case timeline
        case top(Usagepb.TopRequest)
        case watches
    }

    typealias Done = @Sendable (PlainAnswer) -> Void

    package let history = ClusterHistory()
    private let settings: Mutex<Settings>
    private let inbox = Mutex<Mailbox<ClusterObserver.Work>?>(nil)
    private let open: OpenQuestions = OpenQuestions()

    package init(_ settings: Settings) { self.settings = Mutex(settings) }

    /// For a server that finds its members after its start, or follows their changes.
    package func setEndpoints(_ endpoints: [Endpoint]) {
        inbox.withLock { inbox in
            settings.withLock { $0.setEndpoints(endpoints) }
            inbox?.post(.endpoints(endpoints))
        }
    }

    /// `done` is called once, on any thread. `ConsoleGate` has limited the body.
    func ask(_ route: ConsoleRoute, _ request: HTTPRequest, _ done: @escaping Done) {
        let question: Question
        do throws(GRPCStatus) { question = try Self.question(route, request) } catch { return done(Failure.answer(error.code, error.message)) }
        let token: String = request.token.string
        guard let inbox = startedInbox(), let queue = open.begin(token: token) else {
            return done(Failure.answer(GRPCCode.resourceExhausted, "too many cluster queries are in progress: try again"))
        }
        inbox.post(
            .question(question, token: token) { [open] answer in
                open.end(queue)
                done(answer)
            })
    }

    private func startedInbox() -> Mailbox<ClusterObserver.Work>? {
        /// Moves the observer to its thread, and is not used afterwards.
        struct Handover: @unchecked Sendable { let observer: ClusterObserver }

        return inbox.withLock { inbox in
            guard inbox == nil, let loop = try? EventLoop() else { return inbox }
            let handover = Handover(observer: ClusterObserver(settings.withLock { $0 }, history, open, loop))
            let made = handover.observer.inbox
            guard let thread = try? Thread.start(name: "console", { handover.observer.run() }) else { return nil }
            thread.detach()
            inbox = made
            return made
        }
    }

    private static func question(_ route: ConsoleRoute, _ request: HTTPRequest) throws(GRPCStatus) -> Question {
        func mistake(_ text: String) -> GRPCStatus { GRPCStatus(code: GRPCCode.invalidArgument, message: text) }
        guard request.token.array.allSatisfy({ $0 >= 0x20 && $0 < 0x7F }) else {
            throw GRPCStatus(code: GRPCCode.unauthenticated, message: GRPCError.invalidAuthToken.text)
        }
        if route == .watches { return .watches }
        if route == .timeline { return .timeline }
        if route == .cluster {
            let text = request.query.split(separator: "&").first { $0.hasPrefix("since=") }?.dropFirst(6) ?? "0"
            guard let since = Int64(text) else { throw mistake("since is \"\(text)\": give the milliseconds of an earlier answer's \"at\"") }
            return .cluster(since: since)
        }
        var (isFresh, target) = (true, UInt64(0))
        do throws(JSONError) {
            let body = request.body.isEmpty ? Bytes("{}") : request.body
            if route == .top { return .top(try Usagepb.TopRequest(json: body.span)) }
            var reader = try JSONReader(body.span)
            var seen: UInt64 = 0
            try reader.open()
            while let field = try reader.next("fresh,target", &seen) {
                if field == 0 { isFresh = try reader.bool() ?? true } else { target = try reader.uint64() ?? 0 }
            }
        } catch { throw mistake("\(error)") }
        if route == .doctor { return .doctor(isFresh: isFresh) }
        guard target != 0 else { throw mistake("\"target\" is missing: give the decimal id of a member") }
        return route == .defragment ? .defragment(target: target) : .leader(target: target)
    }
}
