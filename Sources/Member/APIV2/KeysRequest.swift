import EtcdHTTP
import EtcdWire
import StoreV2

/// A request under `/v2/keys`, as the log and the tree know it.
package struct KeysRequest {
    package var message: Etcdserverpb.Request
    /// The answer to a write leaves out the nodes.
    package var omitsNodes = false

    /// Where the tree keeps what users write. The members are under `/0`, users and roles under `/2`.
    package static let root = "/1"
    package static let methods = ["HEAD", "GET", "PUT", "POST", "DELETE"]

    /// `--max-request-bytes` does not hold here (v2.md §1, "Size").
    package static let bodyLimit = BodyLimit(bytesMax: 10 << 20, refusal: V2Error(.invalidForm, "http: POST too large").answer)

    /// `key`: what follows `/v2/keys`. `now`: nanoseconds since 1970, from which a TTL counts. The first fault answers, in etcd's
    /// order (v2.md §1).
    package init(_ request: HTTPRequest, key: String, now: Int64) throws(V2Error) {
        let parameters = try Parameters(request)
        message = Etcdserverpb.Request()
        message.method = request.method
        message.path = Self.root + (key == "/" ? "" : key)
        guard V2Path(message.path).isInside(V2Path(Self.root)) else { throw V2Error(.invalidField, "the path leads out of the keys") }
        message.prevIndex = try parameters.index("prevIndex")
        message.since = try parameters.index("waitIndex")
        message.recursive = try parameters.bool("recursive") ?? false
        message.sorted = try parameters.bool("sorted") ?? false
        message.wait = try parameters.bool("wait") ?? false
        message.dir = try parameters.bool("dir") ?? false
        message.quorum = try parameters.bool("quorum") ?? (["GET", "HEAD"].contains(request.method) && !message.wait)
        message.stream = try parameters.bool("stream") ?? false
        guard !message.wait || request.method == "GET" else {
            throw V2Error(.invalidField, "\"wait\" can only be used with GET requests")
        }
        message.prevValue = parameters.text("prevValue") ?? ""
        guard !message.prevValue.isEmpty || parameters.text("prevValue") == nil else {
            throw V2Error(.previousValueRequired, "\"prevValue\" cannot be empty")
        }
        omitsNodes = try parameters.bool("noValueOnSuccess") ?? false
        let ttl = try Self.ttl(parameters)
        message.prevExist = try parameters.bool("prevExist", shown: "prevExist")
        message.refresh = try parameters.bool("refresh", shown: "refresh")
        message.val = parameters.text("value") ?? ""
        if message.refresh == true {
            guard message.val.isEmpty else { throw V2Error(.refreshHasValue, "A value was provided on a refresh") }
            guard ttl != nil else { throw V2Error(.refreshNeedsTTL, "No TTL value set") }
        }
        if let ttl { message.expiration = Self.expiration(after: ttl, now: now) }
    }

    private static func ttl(_ parameters: Parameters) throws(V2Error) -> UInt64? {
        guard let text = parameters.text("ttl"), !text.isEmpty else { return nil }
        guard let seconds = Parameters.number(text) else { throw V2Error(.ttlNotANumber, "invalid value for \"ttl\"") }
        return seconds
    }

    /// The end of 2261: the last year that fits into nanoseconds as a whole.
    static let expirationMax: Int64 = 9_214_646_399_000_000_000

    /// Nothing lives longer than `expirationMax`. In etcd such a key never expires, or has done so already.
    private static func expiration(after seconds: UInt64, now: Int64) -> Int64 {
        let (nanoseconds, isTooLong) = Int64(clamping: seconds).multipliedReportingOverflow(by: 1_000_000_000)
        let (time, isTooLate) = now.addingReportingOverflow(nanoseconds)
        return isTooLong || isTooLate ? expirationMax : min(time, expirationMax)
    }
}
