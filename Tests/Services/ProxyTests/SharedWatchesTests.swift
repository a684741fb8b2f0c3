import EtcdBase
import EtcdWire
import Testing

@testable import Proxy

/// The rules of shared watches, one by one. `SharedWatchesModelTests` checks them together.
@Suite struct SharedWatchesTests {
    private func make(clients: Int, members: Int = 1, _ limits: SharedWatchLimits = SharedWatchLimits()) -> ModelProxy {
        var proxy = ModelProxy(limits, members: members)
        for id in 0..<clients { proxy.open(UInt64(id)) }
        return proxy
    }

    @Test func `ten thousand watchers of one key cost a member one question and one watch`() {
        var proxy = make(clients: 10_000)
        proxy.cluster.write(puts: ["a"])
        for id in 0..<10_000 { proxy.create(UInt64(id), "a") }
        proxy.turn()
        let link = proxy.watches.links.values.first
        let asked = link?.lastQuestion
        #expect(asked == 1 && link?.question?.request.failure.count == 1)
        proxy.settle()
        let watches = proxy.memberWatches
        #expect(watches == 1)
        proxy.cluster.write(puts: ["a"])
        proxy.settle()
        let events = proxy.clients.values.map(\.eventCount)
        let shared = proxy.watches.sharedEvents
        #expect(events.count == 10_000 && events.allSatisfy { $0 == 1 } && shared == 9_999)
    }

    @Test func `a watch from now on gets nothing that was written before, whichever member it reads from`() {
        var proxy = make(clients: 2, members: 2)
        proxy.cluster.applied = [1, 1]
        proxy.create(0, "a")
        proxy.cluster.write(puts: ["a"])
        // The members lag. The write was acknowledged before the second client came.
        proxy.create(1, "a")
        proxy.settle()
        proxy.cluster.write(puts: ["a"])
        proxy.settle()
        #expect(proxy.take(1).flatMap(\.events).map(\.text) == ["put a@3"])
    }

    @Test func `create requests of one stream are answered in their order, whatever their keys are`() {
        var proxy = make(clients: 1)
        proxy.isChecking = false
        proxy.create(0, "a")
        proxy.turn()
        proxy.create(0, "b")
        proxy.create(0, "b", to: "a")
        proxy.create(0, "c") { $0.watchID = 7 }
        proxy.create(0, "d") { $0.watchID = 7 }
        proxy.create(0, "e") { $0.startRevision = -1 }
        proxy.settle()
        let answers = proxy.watches.clients[0]?.requested.isEmpty == true ? proxy.take(0) : []
        #expect(answers.map(\.watchID) == [0, 1, -1, 7, -1, -1] && answers.allSatisfy(\.created))
        #expect(
            answers.map(\.cancelReason) == [
                "", "", "mvcc: watcher range is empty", "", "mvcc: duplicate watch ID provided on the WatchStream",
                "etcdserver: mvcc: required revision has been compacted",
            ])
    }

    @Test func `a watch that is cancelled before it is created is confirmed twice`() {
        var proxy = make(clients: 1)
        proxy.isChecking = false
        proxy.create(0, "a") { $0.watchID = 5 }
        proxy.send(0, .cancelRequest(.with { $0.watchID = 5 }))
        proxy.create(0, "b") { $0.watchID = 5 }
        proxy.turn()
        proxy.answerQuestion()
        let answers = proxy.take(0)
        #expect(answers.map(\.watchID) == [5, 5, 5])
        #expect(answers.map(\.created) == [true, false, true] && answers.map(\.canceled) == [false, true, false])
    }

    @Test func `a watch from a past revision joins the others when it has caught up`() {
        var proxy = make(clients: 2)
        for _ in 0..<5 { proxy.cluster.write(puts: ["a"]) }
        proxy.create(0, "a")
        proxy.settle()
        proxy.create(1, "a") { $0.startRevision = 3 }
        proxy.turn()
        proxy.answerQuestion()
        proxy.turn()
        let watches = proxy.memberWatches
        #expect(watches == 2)
        proxy.settle()
        proxy.cluster.write(puts: ["a"])
        proxy.settle()
        let rest = proxy.memberWatches
        #expect(rest == 1)
        #expect(proxy.take(1).flatMap(\.events).map(\.text) == ["put a@3", "put a@4", "put a@5", "put a@6", "put a@7"])
    }

    @Test func `a watch from the near past is served from memory`() {
        var proxy = make(clients: 2)
        proxy.create(0, "a")
        proxy.settle()
        for _ in 0..<5 { proxy.cluster.write(puts: ["a"]) }
        proxy.settle()
        proxy.create(1, "a") { $0.startRevision = 4 }
        proxy.turn()
        proxy.answerQuestion()
        proxy.turn()
        let watches = proxy.memberWatches
        #expect(watches == 1)
        #expect(proxy.take(1).flatMap(\.events).map(\.text) == ["put a@4", "put a@5", "put a@6"])
    }

    @Test func `a client that does not read holds up nobody, costs bounded memory and misses nothing`() {
        var limits = SharedWatchLimits()
        limits.feedHistoryBytesMax = 2000
        var proxy = make(clients: 2, limits)
        proxy.unreadBytesMax = 500
        for id in 0..<2 as Range<UInt64> { proxy.create(id, "a") }
        proxy.settle()
        for _ in 0..<200 {
            proxy.cluster.write(puts: ["a"])
            proxy.cluster.applied[0] = proxy.cluster.revision
            for link in proxy.streams.keys {
                proxy.advance(link)
                proxy.arrive(link)
            }
            proxy.read(0)
            proxy.turn()
            let bytes = proxy.watches.histories.bytes
            #expect(bytes <= 2000)
        }
        let counts = proxy.clients.values.sorted { $0.id < $1.id }.map(\.eventCount)
        #expect(counts[0] == 200 && counts[1] < 20)
        proxy.settle()
        let lines = proxy.take(1).flatMap(\.events).map(\.text)
        #expect(lines == (2...201).map { "put a@\($0)" })
    }

    @Test func `events are freed when all clients have them and the history is full`() {
        var limits = SharedWatchLimits()
        limits.feedHistoryBytesMax = 300
        var proxy = make(clients: 2, limits)
        for id in 0..<2 as Range<UInt64> { proxy.create(id, "a") }
        proxy.settle()
        var blocks: [WeakBlock] = []
        for _ in 0..<10 {
            proxy.cluster.write(puts: ["a"])
            proxy.cluster.applied[0] = proxy.cluster.revision
            for link in proxy.streams.keys {
                proxy.advance(link)
                if let message = proxy.streams[link]?.takeNext(&proxy.random)?.encoded() {
                    blocks.append(WeakBlock(block: message.block))
                    let isRead = proxy.watches.received(link, message)
                    #expect(isRead)
                }
                proxy.carryOut()
            }
        }
        let kept = blocks.filter { $0.block != nil }.count
        #expect(blocks.count == 10 && kept == 1)
    }

    @Test func `events of a lagging member do not come again, and none is missed`() {
        var proxy = make(clients: 1, members: 2)
        proxy.reachable = [0]
        proxy.create(0, "a")
        proxy.settle()
        for _ in 0..<4 { proxy.cluster.write(puts: ["a"]) }
        proxy.settle()
        proxy.cluster.applied[1] = 2
        proxy.reachable = [1]
        for link in proxy.streams.keys.sorted() { proxy.disconnect(link) }
        proxy.turn(after: .seconds(1))
        for _ in 0..<4 { proxy.cluster.write(deletes: ["a"]) }
        proxy.cluster.write(puts: ["a"])
        proxy.settle()
        #expect(
            proxy.take(0).flatMap(\.events).map(\.text) == ["put a@2", "put a@3", "put a@4", "put a@5", "delete a@6", "put a@7"])
    }

    @Test func `a lagging member that answers no question still serves the watches`() {
        var proxy = ModelProxy(SharedWatchLimits(), members: 2)
        proxy.reachable = [0]
        proxy.open(0, needsLeader: true)
        proxy.create(0, "a")
        proxy.cluster.write(puts: ["b"])
        proxy.settle()
        proxy.cluster.applied[1] = 1
        proxy.reachable = [1]
        let links = proxy.streams.keys.sorted()
        for link in links { proxy.disconnect(link) }
        proxy.turn(after: .seconds(1))
        for link in links { while proxy.streams[link]?.isIdle == false { proxy.arrive(link) } }
        // The stream stays open, and only the questions fail.
        proxy.reachable = []
        for _ in 0..<100 {
            proxy.turn(after: .milliseconds(100))
            proxy.answerQuestion()
        }
        let questions = proxy.watches.links.values.first?.lastQuestion ?? 0
        #expect(proxy.ended.isEmpty && questions > 2)
    }

    @Test func `a compaction ends only watches that need what it has removed`() {
        var proxy = make(clients: 2)
        for _ in 0..<9 { proxy.cluster.write(puts: ["a"]) }
        proxy.create(0, "a")
        proxy.settle()
        proxy.cluster.compact(8)
        proxy.create(1, "a") { $0.startRevision = 4 }
        proxy.create(1, "a") { $0.startRevision = 9 }
        proxy.settle()
        let answers = proxy.take(1)
        let ends = answers.filter(\.canceled)
        #expect(ends.map(\.watchID) == [0] && ends.map(\.compactRevision) == [8] && ends.first?.header?.revision == 0)
        #expect(answers.flatMap(\.events).map(\.text) == ["put a@9", "put a@10"])
        proxy.cancel(1, 0)
        #expect(proxy.take(1).map(\.canceled) == [true])
    }

    @Test func `one forbidden range does not keep the others from being watched`() {
        var proxy = ModelProxy()
        proxy.open(0, isLimited: true)
        for key in ["a", "b", "c", "d", "e"] { proxy.create(0, key) }
        proxy.settle()
        #expect(proxy.take(0).map(\.canceled) == [false, false, true, false, false])
    }

    @Test func `a key that no member accepts does not keep others from being watched`() {
        var proxy = make(clients: 2)
        proxy.isChecking = false
        proxy.requestBytesMax = 1000
        proxy.create(0, String(repeating: "k", count: 2000))
        proxy.create(1, "a")
        proxy.create(1, "b")
        proxy.settle()
        #expect(proxy.take(0).map(\.canceled) == [true])
        #expect(proxy.take(1).map(\.canceled) == [false, false])
    }

    @Test func `long keys are asked for one after the other, and too many of them end their stream`() {
        var limits = SharedWatchLimits()
        (limits.questionBytesMax, limits.requestedBytesMax) = (1000, 3000)
        var proxy = make(clients: 2, limits)
        for letter in ["a", "b", "c"] { proxy.create(0, String(repeating: letter, count: 600)) }
        proxy.turn()
        let ranges = proxy.watches.links.values.first?.question?.request.failure.count
        #expect(ranges == 1)
        proxy.settle()
        #expect(proxy.take(0).map(\.created) == [true, true, true])
        for letter in ["a", "b", "c", "d", "e", "f"] { proxy.create(1, String(repeating: letter, count: 600)) }
        proxy.turn()
        #expect(proxy.ended[1] == "too many watches wait to be created" && proxy.ended[0] == nil)
    }

    @Test func `a watch from the near past does not wait for one that reads a long history`() {
        var limits = SharedWatchLimits()
        limits.revisionsAheadMax = 5
        var proxy = make(clients: 3, limits)
        for _ in 0..<20 { proxy.cluster.write(puts: ["a"]) }
        for (id, start) in [(0, 2), (1, 5), (2, 18)] as [(UInt64, Int64)] {
            proxy.create(id, "a") { $0.startRevision = start }
            proxy.turn()
            proxy.answerQuestion()
            proxy.turn()
        }
        let watches = proxy.watches.feedCount
        #expect(watches == 2)
        proxy.settle()
        #expect(proxy.take(2).flatMap(\.events).map(\.text) == ["put a@18", "put a@19", "put a@20", "put a@21"])
    }

    /// The feed of a quiet key must not fall back to a revision that was compacted long ago.
    @Test func `a quiet watch survives a compaction and then the loss of its member`() {
        var proxy = make(clients: 1, members: 2)
        proxy.create(0, "a")
        proxy.settle()
        for _ in 0..<9 { proxy.cluster.write(puts: ["b"]) }
        proxy.watches.refreshPositions()
        proxy.settle()
        proxy.cluster.compact(8)
        for link in proxy.streams.keys.sorted() { proxy.disconnect(link) }
        proxy.turn(after: .seconds(1))
        proxy.cluster.write(puts: ["a"])
        proxy.settle()
        #expect(proxy.take(0).flatMap(\.events).map(\.text) == ["put a@11"])
    }

    @Test func `callers with other credentials have watches of their own`() {
        var proxy = ModelProxy()
        proxy.open(0)
        proxy.open(1, isLimited: true)
        for id in 0..<2 as Range<UInt64> { proxy.create(id, "a") }
        proxy.settle()
        let watches = proxy.memberWatches
        #expect(watches == 2)
    }

    @Test func `a progress request is answered when all watches of the stream have everything`() {
        var proxy = make(clients: 1)
        for _ in 0..<3 { proxy.cluster.write(puts: ["a", "b"]) }
        proxy.create(0, "a") { $0.startRevision = 2 }
        proxy.create(0, "b")
        proxy.send(0, .progressRequest(.init()))
        proxy.settle()
        let answers = proxy.take(0)
        #expect(answers.last?.watchID == -1 && answers.last?.header?.revision == 4 && answers.filter { $0.watchID == -1 }.count == 1)
    }

    @Test func `a member that reports progress ahead of events is not believed`() {
        var proxy = make(clients: 2)
        proxy.hasty = [0]
        for _ in 0..<5 { proxy.cluster.write(puts: ["a"]) }
        proxy.create(0, "a")
        proxy.settle()
        proxy.create(1, "a") { $0.startRevision = 3 }
        proxy.turn()
        proxy.answerQuestion()
        proxy.turn()
        // Progress answers come before the history.
        for link in proxy.streams.keys.sorted() { for _ in 0..<9 { proxy.arrive(link) } }
        let watches = proxy.memberWatches
        #expect(watches == 2)
        proxy.settle()
        #expect(proxy.take(1).flatMap(\.events).count == 4)
    }

    @Test func `without a leader streams end that want one, and the others go on later`() {
        var proxy = ModelProxy()
        proxy.open(0, needsLeader: true)
        proxy.open(1)
        for id in 0..<2 as Range<UInt64> { proxy.create(id, "a") }
        proxy.settle()
        proxy.reachable = []
        for link in proxy.streams.keys.sorted() { proxy.disconnect(link) }
        for _ in 0..<40 { proxy.turn(after: .milliseconds(100)) }
        #expect(proxy.ended == [0: "etcdserver: no leader"])
        proxy.open(2, needsLeader: true)
        #expect(proxy.ended[2] == "etcdserver: no leader")
        proxy.reachable = [0]
        proxy.cluster.write(puts: ["a"])
        proxy.settle()
        #expect(proxy.take(1).flatMap(\.events).map(\.text) == ["put a@2"])
    }

    @Test func `a create request that no member answers ends the stream with the reason`() {
        var proxy = make(clients: 1)
        proxy.reachable = []
        proxy.create(0, "a")
        for _ in 0..<120 {
            proxy.turn(after: .milliseconds(100))
            proxy.answerQuestion()
        }
        #expect(proxy.ended == [0: "no member can be reached"])
    }
}

private struct WeakBlock {
    weak var block: ByteBlock?
}
