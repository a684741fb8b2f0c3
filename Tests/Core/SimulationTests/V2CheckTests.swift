import EtcdBase
import EtcdWire
import Raft
import StoreV2
import Testing

@testable import Simulation

/// What `V2Witness` finds in histories that are written by hand.
@Suite struct V2CheckTests {
    private struct History {
        let witness = Witness()
        let keys: V2Witness
        private var index: UInt64 = 0
        private var marks: UInt64 = 0
        private let now = Instant(nanoseconds: 0)

        init() {
            keys = V2Witness(witness)
            witness.v2 = keys
        }

        var violations: [Violation.Rule] { witness.violations.map(\.rule) }

        mutating func request(_ method: String, _ value: String = "") -> PB.Request {
            marks += 1
            return .with {
                ($0.method, $0.path, $0.val, $0.since) = (method, "/1/v/a", value, method == "GET" ? 0 : marks)
                $0.quorum = method == "GET"
            }
        }

        func ask(_ request: PB.Request) -> Int { keys.invoked(request, slot: 0, at: now) }

        mutating func commit(_ request: PB.Request) {
            index += 1
            witness.applied(0, Entry(term: Term(1), index: LogIndex(index), data: request.encoded()), at: now)
        }

        func answer(_ operation: Int, _ status: UInt16, _ body: String) {
            var bytes = ByteBuffer()
            V2Answer(status: status, action: .set, etcdIndex: 0, raftIndex: 0, raftTerm: 0).encode(into: &bytes)
            bytes.append(body)
            keys.answered(operation, bytes.span.array, at: now)
        }

        /// A write that sets the key, with its answer.
        mutating func set(_ value: String, index: Int) {
            let request = request("PUT", value)
            let operation = ask(request)
            let previous = keys.model.live("/v/a")?.value.map { #","prevNode":{"key":"/v/a","value":"\#($0)"}"# } ?? ""
            commit(request)
            answer(operation, previous.isEmpty ? 201 : 200, Self.event(value, index, previous))
        }

        static func event(_ value: String, _ index: Int, _ more: String = "") -> String {
            #"{"action":"set","node":{"key":"/v/a","value":"\#(value)","modifiedIndex":\#(index)}\#(more)}"#
        }
    }

    @Test func `a read has to show what was acknowledged before it`() {
        var history = History()
        history.set("1", index: 5)
        let before = history.ask(history.request("GET"))
        history.set("2", index: 6)
        history.answer(before, 200, History.event("1", 5))
        #expect(history.violations == [])
        history.answer(history.ask(history.request("GET")), 200, History.event("1", 5))
        #expect(history.violations == [.linearizability])
    }

    @Test func `a write stands in the log once, and its answer is that of its place`() {
        var history = History()
        let request = history.request("PUT", "1")
        let operation = history.ask(request)
        history.commit(request)
        history.answer(operation, 200, History.event("2", 5))
        #expect(history.violations == [.linearizability])
        history.commit(request)
        #expect(history.violations == [.linearizability, .durability])
    }

    @Test func `members give an entry the same index`() {
        var history = History()
        history.set("1", index: 5)
        history.answer(history.ask(history.request("GET")), 200, History.event("1", 7))
        #expect(history.violations == [.state])
    }

    @Test func `a watcher misses nothing after its first event`() {
        var history = History()
        for number in 1...3 { history.set("\(number)", index: 4 + number) }
        let first = history.keys.told(Array(History.event("1", 5).utf8), after: nil, slot: 0, at: Instant(nanoseconds: 0))
        #expect(first?.place == 0 && first?.index == 5)
        _ = history.keys.told(Array(History.event("3", 7).utf8), after: first?.place, slot: 0, at: Instant(nanoseconds: 0))
        #expect(history.violations == [.watch])
    }
}
