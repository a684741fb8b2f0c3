import EtcdBase
import EtcdHTTP
import EtcdWire
import Testing

@testable import Proxy

/// `SharedWatches` between model clients and a model cluster. Nothing moves by itself: each message arrives when the test says so.
struct ModelProxy: ~Copyable {
    private struct Question {
        var link: WatchLink.ID
        var number: UInt64
        var request: Etcdserverpb.TxnRequest
        var isLimited: Bool
    }

    var cluster: ModelCluster
    var watches: SharedWatches
    var now = Instant(nanoseconds: 0)
    var clients: [UInt64: ModelWatchClient] = [:]
    /// Streams that the proxy has ended, with their reasons.
    private(set) var ended: [UInt64: String] = [:]
    private(set) var streams: [WatchLink.ID: ModelWatchStream] = [:]
    private var questions: [Question] = []
    private var limitedLinks: Set<WatchLink.ID> = []
    /// What each client got last.
    private(set) var received: [UInt64: [WatchResponse]] = [:]

    /// Members that new streams and questions can reach.
    var reachable: [Int]
    /// Members that answer progress requests ahead of events.
    var hasty: Set<Int> = []
    /// A client with more unread bytes is reported as blocked, until it has taken half of them.
    var unreadBytesMax = Int.max
    var random: RandomSource
    /// The clients check what they get.
    var isChecking = true

    static let forbidden = Array("c".utf8)
    /// Members refuse longer requests.
    var requestBytesMax = Int.max

    init(_ limits: SharedWatchLimits = SharedWatchLimits(), members: Int = 1, seed: UInt64 = 1) {
        cluster = ModelCluster(members: members)
        watches = SharedWatches(limits)
        reachable = Array(0..<members)
        random = RandomSource(seed: seed)
    }

    // MARK: Clients

    /// Clients that are not limited share one identity, and the limited ones another.
    mutating func open(_ id: UInt64, isLimited: Bool = false, needsLeader: Bool = false) {
        clients[id] = ModelWatchClient(id, forbidden: isLimited ? Self.forbidden : nil)
        ended[id] = nil
        watches.open(id, isLimited ? ["token": "limited"] : [:], needsLeader: needsLeader, now: now)
        carryOut()
    }

    mutating func create(_ id: UInt64, _ key: String, to end: String = "", _ change: (inout Etcdserverpb.WatchCreateRequest) -> Void = { _ in }) {
        let request = Etcdserverpb.WatchCreateRequest.with {
            $0.key = Array(key.utf8)
            $0.rangeEnd = Array(end.utf8)
            change(&$0)
        }
        clients[id]?.create(request, at: cluster.revision)
        send(id, .createRequest(request))
    }

    mutating func cancel(_ id: UInt64, _ watchID: Int64) {
        clients[id]?.cancel(watchID)
        send(id, .cancelRequest(.with { $0.watchID = watchID }))
    }

    mutating func send(_ id: UInt64, _ request: Etcdserverpb.WatchRequest.RequestUnion) {
        watches.receive(.with { $0.requestUnion = request }, from: id)
        carryOut()
    }

    mutating func close(_ id: UInt64) {
        clients[id] = nil
        watches.close(id)
        carryOut()
    }

    /// The client takes some of what was sent to it.
    mutating func read(_ id: UInt64, bytes: Int = .max) {
        guard let queued = clients[id]?.queuedBytes, queued > 0 else { return }
        clients[id]?.queuedBytes = max(0, queued - bytes)
        if clients[id]?.queuedBytes ?? 0 <= unreadBytesMax / 2 { watches.setBlocked(id, false) }
    }

    /// The responses since the last call.
    mutating func take(_ id: UInt64) -> [WatchResponse] { received.removeValue(forKey: id) ?? [] }

    // MARK: The proxy

    /// A turn of the proxy's loop.
    mutating func turn(after interval: Interval = .zero) {
        now = now + interval
        watches.proceed()
        watches.tend(now)
        carryOut()
    }

    mutating func carryOut() {
        while !watches.orders.isEmpty {
            let batch = watches.orders.take()
            for response in batch.responses {
                var message = ByteBuffer()
                message.append(batch.heads.span.subscripted(response.head))
                if let events = response.events { message.append(events.span) }
                guard let decoded = try? WatchResponse(decoding: message.span), clients[response.client] != nil else {
                    Issue.record("a response that cannot be read, or to a client that has gone")
                    continue
                }
                if isChecking { clients[response.client]?.take(decoded, cluster) }
                received[response.client, default: []].append(decoded)
                clients[response.client]?.queuedBytes += message.count
                if clients[response.client]?.queuedBytes ?? 0 > unreadBytesMax { watches.setBlocked(response.client, true) }
            }
            for end in batch.ends {
                clients[end.client] = nil
                ended[end.client] = end.message
            }
            for order in batch.upstream { carryOut(order) }
        }
    }

    private mutating func carryOut(_ order: WatchOrders.Upstream) {
        switch order {
        case .open(let link, let metadata):
            if metadata["token"] != nil { limitedLinks.insert(link) }
            guard let member = reachable.randomElement(using: &random) else { return watches.lost(link, now: now) }
            streams[link] = ModelWatchStream(member: member, isHasty: hasty.contains(member))
        case .send(let link, let message):
            guard let request = try? WatchRequest(decoding: message) else {
                Issue.record("a request that cannot be read")
                return
            }
            let isLimited = limitedLinks.contains(link)
            streams[link]?.receive(request, cluster) { Self.isPermitted($0.key, $0.rangeEnd, isLimited: isLimited) }
        case .ask(let link, let metadata, let number, let message):
            guard let request = try? Etcdserverpb.TxnRequest(decoding: message) else {
                Issue.record("a question that cannot be read")
                return
            }
            questions.append(Question(link: link, number: number, request: request, isLimited: metadata["token"] != nil))
        case .close(let link):
            streams[link] = nil
            questions.removeAll { $0.link == link }
        }
    }

    private static func isPermitted(_ key: [UInt8], _ end: [UInt8], isLimited: Bool) -> Bool {
        let request = Etcdserverpb.WatchCreateRequest.with { ($0.key, $0.rangeEnd) = (key, end) }
        return ModelWatchClient(0, forbidden: isLimited ? forbidden : nil).isPermitted(request)
    }

    // MARK: Members

    /// One question is answered by a linearizable read, or fails.
    mutating func answerQuestion() {
        guard !questions.isEmpty else { return }
        let question = questions.remove(at: Int.random(in: 0..<questions.count, using: &random))
        var outcome: Result<Bytes, GRPCStatus> = .failure(GRPCStatus(code: GRPCCode.unavailable, message: "no member can be reached"))
        if !reachable.isEmpty {
            let isPermitted = question.request.failure.allSatisfy { operation in
                guard case .requestRange(let range)? = operation.request else { return false }
                return Self.isPermitted(range.key, range.rangeEnd, isLimited: question.isLimited)
            }
            let answer = Etcdserverpb.TxnResponse.with { $0.header = .with { ($0.clusterID, $0.revision) = (7, cluster.revision) } }
            outcome =
                isPermitted
                ? .success(answer.encoded())
                : .failure(GRPCStatus(code: GRPCCode.permissionDenied, message: "etcdserver: permission denied"))
            if question.request.encoded().count > requestBytesMax {
                outcome = .failure(GRPCStatus(code: GRPCCode.resourceExhausted, message: "grpc: received message larger than max"))
            }
        }
        watches.answered(question.link, question: question.number, outcome, now: now)
        carryOut()
    }

    /// A message of the member arrives.
    mutating func arrive(_ link: WatchLink.ID) {
        guard let response = streams[link]?.takeNext(&random) else { return }
        let isRead = watches.received(link, response.encoded())
        #expect(isRead, "the proxy does not understand \(response)")
        carryOut()
    }

    mutating func advance(_ link: WatchLink.ID, revisions: Int64 = .max / 2) { streams[link]?.advance(cluster, revisions: revisions, &random) }

    mutating func disconnect(_ link: WatchLink.ID) {
        guard streams.removeValue(forKey: link) != nil else { return }
        watches.lost(link, now: now)
        carryOut()
    }

    /// Everything that is under way arrives, and all clients read, until nothing changes any more.
    mutating func settle() {
        for member in cluster.applied.indices { cluster.applied[member] = cluster.revision }
        for _ in 0..<60 {
            for _ in 0..<4 {
                turn(after: .milliseconds(25))
                while !questions.isEmpty { answerQuestion() }
                for link in streams.keys.sorted() {
                    for _ in 0..<(streams[link]?.watchCount ?? 0) { advance(link) }
                    while streams[link]?.isIdle == false { arrive(link) }
                }
                for id in clients.keys.sorted() { read(id) }
            }
            if !watches.hasWork, !watches.isRestless { return }
        }
    }

    var memberWatches: Int { streams.values.reduce(0) { $0 + $1.watchCount } }
}
