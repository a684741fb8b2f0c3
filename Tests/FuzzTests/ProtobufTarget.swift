import EtcdBase
import EtcdWire
import MVCC

extension FuzzTarget {
    /// Messages as bytes. The first byte chooses the message.
    static let protobuf = FuzzTarget(
        name: "protobuf",
        seeds: { MessageRules.all.enumerated().map { [UInt8($0)] + $1.bytes } },
        prefixBytes: 1,
        check: { (input) throws(Finding) in
            guard let first = input.first else { return }
            try MessageRules.all[Int(first) % MessageRules.all.count].checkBytes(Array(input.dropFirst()))
        })

    /// Messages as JSON, which the gateway takes. The first byte chooses the message.
    static let json = FuzzTarget(
        name: "json",
        seeds: { MessageRules.all.enumerated().map { [UInt8($0)] + $1.text } },
        words: ["\"key\":", "\"value\":", "\"range_end\":", "\"lease\":", "null", "true", "\\u0000", "\\ud83d\\udd11", "1e3", "-1"],
        prefixBytes: 1,
        check: { (input) throws(Finding) in
            guard let first = input.first else { return }
            try MessageRules.all[Int(first) % MessageRules.all.count].checkText(Array(input.dropFirst()))
        })
}

/// What holds for the bytes and the texts of one type of message.
private struct MessageRules: Sendable {
    let bytes: [UInt8]
    let text: [UInt8]
    let checkBytes: @Sendable ([UInt8]) throws(Finding) -> Void
    let checkText: @Sendable ([UInt8]) throws(Finding) -> Void

    /// `isTaken`: the decoder that a member uses for requests of clients accepts the bytes. It copies nothing, and leaves parts alone.
    init<Message: WireMessage>(_ example: Message, isTaken: (@Sendable ([UInt8]) -> Bool)? = nil) {
        bytes = example.encoded().array
        text = example.json()
        checkBytes = { (input) throws(Finding) in try Self.check(bytes: input, Message.self, isTaken) }
        checkText = { (input) throws(Finding) in try Self.check(text: input, Message.self) }
    }

    private static func check<Message: WireMessage>(
        bytes: [UInt8], _ type: Message.Type, _ isTaken: (@Sendable ([UInt8]) -> Bool)?
    ) throws(Finding) {
        guard let message = try? Message(decoding: bytes) else {
            return try require(isTaken?(bytes) != true, "\(type): a member takes a request that ends Go members, which decode all of it")
        }
        let encoded = message.encoded()
        try require(encoded.count == message.encodedSize, "\(type): \(encoded.count) bytes, though \(message.encodedSize) are announced")
        try require((try? Message(decoding: encoded)) == message, "\(type): encoded and decoded, it is another message")
        let back: Message
        do throws(JSONError) { back = try Message(json: message.json()) } catch {
            // Lists are levels of their own in JSON.
            if case .tooDeep = error { return }
            throw Finding("\(type): its own JSON is refused: \(error)")
        }
        try require(back == message, "\(type): written as JSON and read, it is another message")
    }

    private static func check<Message: WireMessage>(text: [UInt8], _ type: Message.Type) throws(Finding) {
        guard let message = try? Message(json: text) else { return }
        let written = message.json()
        try require((try? Message(json: written)) == message, "\(type): written as JSON and read, it is another message")
        try require((try? Message(decoding: message.encoded())) == message, "\(type): encoded and decoded, it is another message")
    }

    private static let key = Array("key".utf8)
    private static let put = Etcdserverpb.PutRequest.with {
        $0.key = key
        $0.value = [0, 1, 255]
        $0.lease = -5
        $0.prevKv = true
    }
    private static let range = Etcdserverpb.RangeRequest.with {
        $0.key = key
        $0.rangeEnd = [0]
        $0.limit = 10
        $0.sortOrder = .descend
        $0.sortTarget = .mod
    }
    private static let deletion = Etcdserverpb.DeleteRangeRequest.with {
        $0.key = key
        $0.prevKv = true
    }
    private static let transaction = Etcdserverpb.TxnRequest.with {
        $0.compare = [
            .with {
                $0.key = key
                $0.target = .value
                $0.targetUnion = .value([7])
            }
        ]
        $0.success = [
            .with { $0.request = .requestPut(put) },
            .with { $0.request = .requestTxn(.with { $0.failure = [.with { $0.request = .requestDeleteRange(deletion) }] }) },
        ]
        $0.failure = [.with { $0.request = .requestRange(range) }]
    }
    private static let row = Mvccpb.KeyValue.with {
        $0.key = key
        $0.value = [1]
        $0.modRevision = 300
    }

    static let all: [MessageRules] = [
        MessageRules(put) { (try? Etcdserverpb.PutRequest.View(decoding: $0.rawSpan)) != nil },
        MessageRules(range) { (try? Etcdserverpb.RangeRequest.View(decoding: $0.rawSpan)) != nil },
        MessageRules(deletion) { (try? Etcdserverpb.DeleteRangeRequest.View(decoding: $0.rawSpan)) != nil },
        MessageRules(transaction) { bytes in
            var plan = TxnPlan()
            return (try? plan.decode(bytes.rawSpan)) != nil
        },
        MessageRules(
            Etcdserverpb.CompactionRequest.with {
                $0.revision = 5
                $0.physical = true
            }
        ) { (try? Etcdserverpb.CompactionRequest.View(decoding: $0.rawSpan)) != nil },
        MessageRules(
            Etcdserverpb.WatchRequest.with {
                $0.requestUnion = .createRequest(
                    .with {
                        $0.key = key
                        $0.filters = [.noput, .nodelete]
                        $0.startRevision = 3
                    })
            }),
        MessageRules(
            Etcdserverpb.WatchResponse.with {
                $0.watchID = 1
                $0.events = [
                    .with {
                        $0.type = .delete
                        $0.kv = row
                        $0.prevKv = row
                    }
                ]
            }),
        MessageRules(
            Etcdserverpb.TxnResponse.with {
                $0.header = .with { $0.revision = 300 }
                $0.responses = [.with { $0.response = .responseRange(.with { $0.kvs = [row, row] }) }]
            }),
        MessageRules(
            Etcdserverpb.InternalRaftRequest.with {
                $0.header = .with {
                    $0.id = 7
                    $0.username = "root"
                }
                $0.put = put
            }),
        MessageRules(
            Authpb.Role.with {
                $0.name = Array("reader".utf8)
                $0.keyPermission = [.with { $0.key = key }]
            }),
        MessageRules(
            Raftpb.Message.with {
                $0.type = .msgApp
                $0.term = 3
                $0.entries = [.with { $0.data = [1, 2] }]
                $0.snapshot = .with { $0.metadata = .with { $0.confState = .with { $0.voters = [1, 2, 300] } } }
            }),
        MessageRules(Raftpb.ConfChangeV2.with { $0.changes = [.with { $0.nodeID = 5 }] }),
    ]
}
