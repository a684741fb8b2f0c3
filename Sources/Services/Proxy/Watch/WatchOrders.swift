import EtcdBase
import EtcdHTTP
import EtcdWire

/// What `SharedWatches` wants done, in this order for each client and each link.
struct WatchOrders: ~Copyable {
    /// A WatchResponse: the bytes of `head` in the batch's block, then those of `events`.
    struct Response {
        var client: UInt64
        var head: ByteRange
        /// Many responses may share them.
        var events: Bytes?
        /// The newest revision that the client has seen with this response.
        var revision: Int64
    }

    /// The end of a client's stream, after its responses.
    struct End: Equatable {
        var client: UInt64
        var code: Int
        var message: String
    }

    enum Upstream {
        /// A Watch stream to any member that has a leader.
        case open(WatchLink.ID, GRPCMetadata)
        case send(WatchLink.ID, Bytes)
        /// A question, as KV/Txn. `SharedWatches.answered` gets the outcome.
        case ask(WatchLink.ID, GRPCMetadata, question: UInt64, Bytes)
        /// The link's stream and its question, if there are any.
        case close(WatchLink.ID)
    }

    struct Batch {
        var responses: [Response]
        var heads: ByteBlock
        var ends: [End]
        var upstream: [Upstream]
    }

    private var responses: [Response] = []
    private var heads = ByteBuffer()
    private var ends: [End] = []
    private var upstream: [Upstream] = []
    /// The head of the last response with events, which the next client's often equals.
    private var lastHead: (watchID: Int64, header: Etcdserverpb.ResponseHeader, range: ByteRange)?

    var isEmpty: Bool { responses.isEmpty && ends.isEmpty && upstream.isEmpty }

    /// Hands everything over and leaves `self` empty.
    mutating func take() -> Batch {
        let batch = Batch(responses: responses, heads: heads.freeze(), ends: ends, upstream: upstream)
        responses = []
        ends = []
        upstream = []
        lastHead = nil
        return batch
    }

    /// Returns the size of the response.
    @discardableResult
    mutating func respond(_ client: UInt64, _ head: Etcdserverpb.WatchResponse, events: Bytes? = nil) -> Int {
        let start = heads.count
        head.encode(into: &heads)
        let range = ByteRange(offset: start, count: heads.count - start)
        responses.append(Response(client: client, head: range, events: events, revision: head.header?.revision ?? 0))
        return heads.count - start + (events?.count ?? 0)
    }

    mutating func respond(_ client: UInt64, watchID: Int64, _ header: Etcdserverpb.ResponseHeader, events: Bytes) -> Int {
        if let lastHead, lastHead.watchID == watchID, lastHead.header == header {
            responses.append(Response(client: client, head: lastHead.range, events: events, revision: header.revision))
            return lastHead.range.count + events.count
        }
        let size = respond(client, .with(watchID, header), events: events)
        lastHead = (watchID, header, responses[responses.count - 1].head)
        return size
    }

    mutating func end(_ client: UInt64, code: Int, _ message: String) { ends.append(End(client: client, code: code, message: message)) }
    mutating func add(_ order: Upstream) { upstream.append(order) }
}

extension Etcdserverpb.WatchResponse {
    static func with(_ watchID: Int64, _ header: Etcdserverpb.ResponseHeader, _ fill: (inout Self) -> Void = { _ in }) -> Self {
        var response = Self()
        response.header = header
        response.watchID = watchID
        fill(&response)
        return response
    }
}
