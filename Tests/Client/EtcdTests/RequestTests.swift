import EtcdWire
import Testing

@testable import Etcd

/// The messages that the library builds from its arguments, and the values that it reads from responses.
@Suite struct RequestTests {
    private let namespace = KeyNamespace(prefix: Array("app/".utf8))

    @Test func `read options reach the request`() {
        let options = ReadOptions(revision: 7, limit: 3, order: .descending(.modRevision), keysOnly: true, created: 2...5)
        let request = options.request(namespace.stored(KeyRange.prefix("a")))
        #expect(ByteString(request.key) == "app/a")
        #expect(ByteString(request.rangeEnd) == "app/b")
        #expect(request.revision == 7 && request.limit == 3)
        #expect(request.sortOrder == .descend && request.sortTarget == .mod)
        #expect(request.keysOnly && !request.serializable)
        #expect(request.minCreateRevision == 2 && request.maxCreateRevision == 5)
    }

    @Test func `an upper revision of 0 is not sent as no limit`() {
        let request = ReadOptions(modified: 0...0).request(namespace.stored(KeyRange.all))
        #expect(request.maxModRevision == 1)
    }

    @Test func `a condition that nothing was written compares with the next revision`() {
        let comparison = TransactionCondition.unwritten(.prefix("a"), after: 9).message(in: namespace)
        #expect(ByteString(comparison.key) == "app/a")
        #expect(ByteString(comparison.rangeEnd) == "app/b")
        #expect(comparison.target == .mod && comparison.result == .less)
        #expect(comparison.targetUnion == .modRevision(10))
    }

    @Test func `a deletion event has the previous value and no current value`() {
        var message = Mvccpb.Event()
        message.type = .delete
        message.kv = .with { ($0.key, $0.modRevision) = (Array("app/color".utf8), 8) }
        message.prevKv = .with { ($0.key, $0.value) = (Array("app/color".utf8), Array("red".utf8)) }
        let event = WatchEvent(message, in: namespace)
        #expect(event.kind == .delete && event.current == nil)
        #expect(event.key == "color" && event.revision == 8)
        #expect(event.previous?.value == "red")
    }
}
