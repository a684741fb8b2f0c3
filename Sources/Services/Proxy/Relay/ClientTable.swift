import EtcdBase
import EtcdHTTP

/// A client as the relay sees it.
struct RelayClient {
    let caller: CallerIdentity
    /// Number of its host in the `ClientTable`.
    let host: Int
}

/// Who calls, and what each client's host has seen through this proxy.
///
/// A host counts and not a connection, because a program may have several connections, and another one after an interruption. The
/// connection's note in the server leads to both entries, so that a further call of a client costs two comparisons.
struct ClientTable {
    private var callers: [CallerIdentity] = []
    private var callersByText: [Bytes: Int] = [:]
    /// The length of all texts. A caller holds a few copies of its own.
    private var callerBytes = 0
    /// Those whom a certificate names, by what they say of themselves and the name.
    private var named: [Bytes: (caller: CallerIdentity, renewAt: Instant, revision: UInt64)] = [:]
    private var lastNumber: UInt64 = 0
    private var hosts: [Bytes: Int] = [:]
    /// The newest revision of the store that clients of each host have seen. Those for whom there is no room share the first entry, and
    /// so wait for what any of them has seen.
    private var revisions: [Int64] = [0]

    private let callersMax: Int
    private let callerBytesMax: Int
    private let hostsMax: Int

    init(callersMax: Int = 16_384, callerBytesMax: Int = 8 << 20, hostsMax: Int = 65_536) {
        self.callersMax = callersMax
        self.callerBytesMax = callerBytesMax
        self.hostsMax = hostsMax
    }

    /// The client whose call the server is handing over.
    mutating func client(of stream: StreamHandle, _ metadata: borrowing CallMetadata, _ server: HTTPServer) -> RelayClient {
        let client = server.client(of: stream)
        let note = client?.note ?? 0
        let place = Int(note & 0xFFFF_FFFF) - 1
        if place >= 0, place < callers.count, callers[place].isCaller(of: metadata) {
            return RelayClient(caller: callers[place], host: Int(note >> 32))
        }
        let host = note == 0 ? self.host(client?.address ?? Bytes()) : Int(note >> 32)
        let new = self.place(of: metadata)
        client?.note = UInt64(host) << 32 | UInt64(new + 1)
        return RelayClient(caller: callers[new], host: host)
    }

    /// The client whose certificate names `user`, and who has sent no token.
    mutating func client(
        named user: String, _ users: CertificateUsers, of stream: StreamHandle, _ metadata: borrowing CallMetadata, _ server: HTTPServer, now: Instant
    ) -> RelayClient {
        let client = server.client(of: stream)
        let note = client?.note ?? 0
        let host = note == 0 ? self.host(client?.address ?? Bytes()) : Int(note >> 32)
        if note == 0 { client?.note = UInt64(host) << 32 }
        var text = ByteBuffer()
        text.append(CallerIdentity.text(metadata).span)
        text.append(user)
        let key = Bytes(text.freeze())
        if let known = named[key], known.renewAt > now, known.revision == users.revision { return RelayClient(caller: known.caller, host: host) }
        if named.count >= callersMax { named = [:] }
        lastNumber += 1
        let token = users.token(of: user)
        let caller = CallerIdentity(number: lastNumber, metadata, token: token.text)
        named[key] = (caller, token.renewAt, users.revision)
        return RelayClient(caller: caller, host: host)
    }

    /// The host of a client that has called before.
    static func host(of stream: StreamHandle, _ server: HTTPServer) -> Int { Int((server.client(of: stream)?.note ?? 0) >> 32) }

    /// Returns its place in `callers`.
    mutating func place(of metadata: borrowing CallMetadata) -> Int {
        let text = CallerIdentity.text(metadata)
        if let place = callersByText[text] { return place }
        if callers.count == callersMax || callerBytes + text.count > callerBytesMax {
            // Logins end and others begin. Those in use come back with their next calls.
            callers = []
            callersByText = [:]
            callerBytes = 0
        }
        callerBytes += text.count
        lastNumber += 1
        callers.append(CallerIdentity(number: lastNumber, metadata))
        callersByText[text] = callers.count - 1
        return callers.count - 1
    }

    // MARK: Hosts

    /// The number of the host of an address with a port.
    mutating func host(_ address: Bytes) -> Int {
        var end = address.count
        while end > 0, address.span.byte(at: end - 1) != UInt8(ascii: ":") { end -= 1 }
        let name = Bytes(copying: address.span._extracting(unchecked: 0, count: end))
        if let number = hosts[name] { return number }
        guard hosts.count < hostsMax else { return 0 }
        revisions.append(0)
        hosts[name] = revisions.count - 1
        return revisions.count - 1
    }

    /// A client of the host gets an answer or an event of this revision.
    mutating func note(_ revision: Int64, seenBy host: Int) { if revisions[host] < revision { revisions[host] = revision } }

    func revision(seenBy host: Int) -> Int64 { revisions[host] }

    /// The cluster has gone back to an earlier revision: it was restored from a snapshot.
    mutating func forgetRevisions() { for host in revisions.indices { revisions[host] = 0 } }
}
