import EtcdBase
import EtcdWire
import Testing

@testable import Proxy

@Suite struct NamespaceTests {
    private let namespace = Namespace("app/")

    private func request<M: WireMessage>(_ message: M, _ kind: KeyedMessage) throws -> M {
        try M(decoding: namespace.translated(message.encoded().span, as: kind, .request))
    }

    private func response<M: WireMessage>(_ message: M, _ kind: KeyedMessage) throws -> M {
        try M(decoding: namespace.translated(message.encoded().span, as: kind, .response))
    }

    private func bytes(_ text: String) -> [UInt8] { Array(text.utf8) }

    @Test func `ranges stay inside the namespace`() throws {
        let cases: [(key: String, end: String, wholeEnd: String)] = [
            ("a", "", ""), ("a", "b", "app/b"), ("a", "\0", "app0"), ("\0", "\0", "app0"), ("a", "\0\0", "app/\0\0"),
        ]
        for (key, end, wholeEnd) in cases {
            let range = Etcdserverpb.RangeRequest.with {
                $0.key = bytes(key)
                $0.rangeEnd = bytes(end)
                $0.limit = 5
                $0.serializable = true
            }
            var wanted = range
            wanted.key = bytes("app/" + key)
            wanted.rangeEnd = bytes(wholeEnd)
            #expect(try request(range, .rangeRequest) == wanted)
        }
    }

    @Test func `the end of a prefix carries over, and behind the last prefix there is nothing`() {
        #expect(Namespace("a").end == [0x62])
        #expect(Namespace("a\u{7F}").end == [0x61, 0x80])
        #expect(Namespace("\u{10FFFF}").end == [0xF4, 0x8F, 0xBF, 0xC0])
    }

    @Test func `an empty key stays empty, so that members refuse it`() throws {
        let put = Etcdserverpb.PutRequest.with { $0.value = bytes("v") }
        #expect(try request(put, .putRequest) == put)
        let delete = Etcdserverpb.DeleteRangeRequest.with { $0.rangeEnd = [0] }
        #expect(try request(delete, .deleteRequest).key.isEmpty)
    }

    @Test func `a watch without a key begins with the first one of the namespace`() throws {
        let watch = Etcdserverpb.WatchRequest.with { $0.requestUnion = .createRequest(.with { $0.rangeEnd = [0] }) }
        guard case .createRequest(let creation)? = try request(watch, .watchRequest).requestUnion else { throw WireError.tooLong }
        #expect(creation.key == bytes("app/\0") && creation.rangeEnd == bytes("app0"))
    }

    @Test func `transactions are translated to the innermost key`() throws {
        let inner = Etcdserverpb.TxnRequest.with {
            $0.compare = [
                .with {
                    $0.key = bytes("c")
                    $0.rangeEnd = bytes("d")
                }
            ]
            $0.success = [.with { $0.request = .requestPut(.with { $0.key = bytes("p") }) }]
        }
        let transaction = Etcdserverpb.TxnRequest.with {
            $0.failure = [.with { $0.request = .requestTxn(inner) }, .with { $0.request = .requestRange(.with { $0.key = bytes("r") }) }]
        }
        let translated = try request(transaction, .txnRequest)
        guard case .requestTxn(let nested)? = translated.failure[0].request, case .requestPut(let put)? = nested.success[0].request,
            case .requestRange(let range)? = translated.failure[1].request
        else { throw WireError.tooLong }
        #expect(nested.compare[0].key == bytes("app/c") && nested.compare[0].rangeEnd == bytes("app/d"))
        #expect(put.key == bytes("app/p") && range.key == bytes("app/r"))
    }

    @Test func `answers have the keys without the prefix`() throws {
        let pair = Mvccpb.KeyValue.with {
            $0.key = bytes("app/k")
            $0.value = [UInt8](repeating: 7, count: 300)
            $0.modRevision = 9
        }
        let range = Etcdserverpb.RangeResponse.with {
            $0.header = .with { $0.revision = 12 }
            $0.kvs = [pair, pair]
            $0.count = 2
        }
        let transaction = Etcdserverpb.TxnResponse.with { $0.responses = [.with { $0.response = .responseRange(range) }] }
        var wanted = range
        for index in wanted.kvs.indices { wanted.kvs[index].key = bytes("k") }
        #expect(try response(range, .rangeResponse) == wanted)
        #expect(try response(transaction, .txnResponse).responses[0].response == .responseRange(wanted))
        let events = Etcdserverpb.WatchResponse.with {
            $0.events = [
                .with {
                    $0.kv = pair
                    $0.prevKv = pair
                }
            ]
        }
        let event = try response(events, .watchResponse).events[0]
        #expect(event.kv?.key == bytes("k") && event.prevKv?.key == bytes("k"))
    }

    @Test func `of the keys of a lease, those of others are left out`() throws {
        let lease = Etcdserverpb.LeaseTimeToLiveResponse.with {
            $0.id = 3
            $0.keys = [bytes("app/a"), bytes("other/b"), bytes("app")]
        }
        let translated = try response(lease, .leaseResponse)
        #expect(translated.keys == [bytes("a")] && translated.id == 3)
    }

    @Test func `locks and elections have their names inside`() throws {
        let lock = V3lockpb.LockRequest.with { $0.lease = 5 }
        #expect(try request(lock, .namedRequest).name == bytes("app/"))
        let leader = V3electionpb.LeaderKey.with {
            $0.name = bytes("e")
            $0.key = bytes("e/12")
            $0.rev = 3
        }
        let proclaim = V3electionpb.ProclaimRequest.with {
            $0.leader = leader
            $0.value = bytes("v")
        }
        let inside = try request(proclaim, .leaderInFirst)
        #expect(inside.leader?.key == bytes("app/e/12") && inside.leader?.name == bytes("app/e") && inside.value == bytes("v"))
        let campaign = V3electionpb.CampaignResponse.with { $0.leader = inside.leader }
        #expect(try response(campaign, .leaderInSecond).leader == leader)
    }
}
