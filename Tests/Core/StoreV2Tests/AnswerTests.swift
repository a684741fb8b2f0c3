import EtcdBase
import EtcdWire
import StoreV2
import Testing

@Suite struct V2AnswerTests {
    @Test func `an event is written as clients and snapshots know it, and read again`() throws {
        var event = V2Event(
            .set,
            V2Node(
                key: Array("/1/a<b".utf8), value: Array("x".utf8), expiration: 1_600_000_000_500_000_000, ttl: 5, modifiedIndex: 7,
                createdIndex: 7), previous: V2Node(key: Array("/1/a<b".utf8), value: [], modifiedIndex: 6, createdIndex: 6))
        event.isRefresh = true
        var out = ByteBuffer()
        event.write(into: &out, without: Array("/1".utf8))
        let shown =
            #"{"action":"set","node":{"key":"/a\u003cb","value":"x","expiration":"2020-09-13T12:26:40.5Z","ttl":5,"modifiedIndex":7,"#
            + #""createdIndex":7},"prevNode":{"key":"/a\u003cb","value":"","modifiedIndex":6,"createdIndex":6}}"#
        #expect(String(decoding: out.span.array, as: UTF8.self) == shown)
        out.removeAll()
        event.write(into: &out)
        var reader = try JSONReader(out.span)
        #expect(try V2Event(reading: &reader) == event)
    }

    @Test func `an answer's head survives encoding`() {
        for action in V2Event.Action.allCases.map(Optional.some) + [nil] {
            let answer = V2Answer(status: 412, action: action, etcdIndex: 1, raftIndex: .max, raftTerm: 3)
            var out = ByteBuffer()
            answer.encode(into: &out)
            #expect(out.count == V2Answer.headBytes)
            #expect(V2Answer(decoding: out.span) == answer)
        }
    }

    @Test func `an error has the code, text, cause and index of etcd`() {
        var out = ByteBuffer()
        V2Error(.keyNotFound, "/1/a", index: 9).write(into: &out, without: Array("/1".utf8))
        #expect(String(decoding: out.span.array, as: UTF8.self) == #"{"errorCode":100,"message":"Key not found","cause":"/a","index":9}"#)
    }
}
