import EtcdBase
import EtcdWire
import Replica
import StateMachine
import Synchronization
import Testing

/// A clock that goes on by `step` whenever it is read.
private final class Stopwatch: Sendable {
    private let time = Atomic<Int64>(0)
    private let step = Atomic<Int64>(1000)

    func take(_ interval: Interval) { step.store(interval.nanoseconds, ordering: .relaxed) }
    func pass(_ interval: Interval) { time.wrappingAdd(interval.nanoseconds, ordering: .relaxed) }
    func read() -> Instant {
        Instant(nanoseconds: time.wrappingAdd(step.load(ordering: .relaxed), ordering: .relaxed).newValue)
    }
}

@Suite struct RequestMeterTests {
    private let stopwatch = Stopwatch()
    private var configuration: ReplicaConfiguration {
        var configuration = ReplicaConfiguration()
        let stopwatch = stopwatch
        configuration.stopwatch = { stopwatch.read() }
        return configuration
    }

    private func put(_ key: String) -> Etcdserverpb.PutRequest { .with { ($0.key, $0.value) = (Array(key.utf8), [1, 2, 3]) } }
    private func range(_ key: String, to end: String) -> Etcdserverpb.RangeRequest {
        .with { ($0.key, $0.rangeEnd) = (Array(key.utf8), Array(end.utf8)) }
    }

    @Test(arguments: [false, true])
    func `a range that keeps the member busy is reported with its request`(isSerializable: Bool) throws {
        var member = try SingleMember.start(configuration)
        member.send(.put, put("a"))
        member.send(.range, range("a", to: "b"))
        #expect(member.slowRequests.isEmpty)
        stopwatch.take(.milliseconds(150))
        var slow = range("k", to: "l")
        slow.serializable = isSerializable
        member.send(.range, slow)
        stopwatch.take(.milliseconds(1))
        let reports = member.slowRequests
        #expect(reports.count == 1 && reports.first?.kind == .range && reports.first?.together == 1)
        #expect(reports.first?.took == .milliseconds(150) && reports.first?.failure.isEmpty == true)
        #expect(reports.first?.message.array == slow.encoded().array)
        let counted = member.replica.counters.slowRequests
        #expect(counted == 1)
    }

    @Test func `the idle time after a serializable range belongs to no request`() throws {
        var member = try SingleMember.start(configuration)
        var list = range("a", to: "b")
        list.serializable = true
        member.send(.range, list)
        stopwatch.pass(.seconds(30))
        member.send(.put, put("a"))
        #expect(member.slowRequests.isEmpty)
    }

    @Test func `the time after a transaction that failed belongs to no request`() throws {
        var member = try SingleMember.start(configuration)
        let future = Etcdserverpb.RangeRequest.with { ($0.key, $0.revision, $0.serializable) = ([97], 99, true) }
        let ticket = member.send(.txn, Etcdserverpb.TxnRequest.with { $0.success = [.with { $0.request = .requestRange(future) }] })
        #expect(member.failure(ticket) != nil)
        stopwatch.pass(.seconds(30))
        member.send(.deleteRange, Etcdserverpb.DeleteRangeRequest.with { ($0.key, $0.rangeEnd) = ([97], [99]) })
        #expect(member.slowRequests.isEmpty)
    }

    @Test func `times are kept by kind and outcome`() throws {
        var member = try SingleMember.start(configuration)
        stopwatch.take(.milliseconds(2))
        for key in ["a", "b", "c"] { member.send(.put, put(key)) }
        member.send(.deleteRange, Etcdserverpb.DeleteRangeRequest.with { ($0.key, $0.rangeEnd) = ([97], [99]) })
        member.send(.leaseRevoke, Etcdserverpb.LeaseRevokeRequest.with { $0.id = 99 })
        let counters = member.replica.counters
        let rows = try #require(counters.work?.rows)
        func total(_ kind: RequestTimes.Kind, _ succeeded: Bool) -> UInt64? {
            rows.first { $0.kind == kind && $0.succeeded == succeeded }?.times.total
        }
        #expect(total(.applied(.put), true) == 3 && total(.applied(.put), false) == nil)
        #expect(total(.applied(.deleteRange), true) == 1 && total(.applied(.leaseRevoke), false) == 1)
        let puts = try #require(rows.first { $0.kind == .applied(.put) }?.times)
        #expect(puts.sum == 0.006 && puts.counts.firstIndex { $0 > 0 } == 5, "2 ms lie between 1.6 and 3.2")
        #expect(counters.puts == 3 && counters.putBytes == 12 && counters.deletes == 1)
    }

    @Test func `a client that waits long for its answer is reported`() throws {
        var member = try SingleMember.start(configuration)
        member.send(.put, put("quick"))
        #expect(member.slowCalls.isEmpty)
        member.isPrompt = false
        let ticket = member.send(.put, put("slow"))
        member.advance(.milliseconds(400))
        member.sync()
        let call = try #require(member.slowCalls.first)
        #expect(member.slowCalls.count == 1 && call.ticket == ticket && call.method == .put)
        #expect(call.took >= .milliseconds(400) && call.took < .milliseconds(500) && call.message.array == put("slow").encoded().array)
    }

    @Test func `operations in transactions count as what they are`() throws {
        var member = try SingleMember.start(configuration)
        let write = Etcdserverpb.RequestOp.with { $0.request = .requestPut(put("a")) }
        let read = Etcdserverpb.RequestOp.with { $0.request = .requestRange(range("a", to: "b")) }
        member.send(.txn, Etcdserverpb.TxnRequest.with { $0.success = [write] })
        member.send(.txn, Etcdserverpb.TxnRequest.with { ($0.success, $0.failure) = ([read, write], [read, read]) })
        let counters = member.replica.counters
        #expect(counters.puts == 2 && counters.ranges == 1 && counters.transactions == 1, "as etcd: one operation is no transaction")
    }
}
