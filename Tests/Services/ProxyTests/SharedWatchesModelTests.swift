import CEtcdSystem
import EtcdBase
import EtcdWire
import Testing

@testable import Proxy

/// Random clients, writers, compactions and failures against `SharedWatches`. A seed always gives the same run.
@Suite struct SharedWatchesModelTests {
    /// `SEED=n` in the environment repeats one run.
    @Test(arguments: 0..<20)
    func `watches through a proxy keep a member's guarantees`(part: Int) {
        let chosen = unsafe getenv("SEED").flatMap { UInt64(unsafe String(cString: $0)) }
        for seed in chosen.map({ part == 0 ? [$0] : [] }) ?? (0..<50).map({ UInt64(part * 50 + $0) }) {
            var run = SharedWatchesRun(seed: seed)
            for _ in 0..<250 { run.step() }
            run.finish()
        }
    }
}

struct SharedWatchesRun: ~Copyable {
    private var random: RandomSource
    private var proxy: ModelProxy
    private let seed: UInt64
    private static let memberCount = 3

    init(seed: UInt64) {
        self.seed = seed
        random = RandomSource(seed: seed)
        var limits = SharedWatchLimits()
        limits.roundBytesMax = Int.random(in: 100...2000, using: &random)
        limits.feedHistoryBytesMax = Int.random(in: 200...4000, using: &random)
        limits.historyBytesMax = Int.random(in: 500...20_000, using: &random)
        limits.fragmentBytes = Int.random(in: 100...400, using: &random)
        limits.rangesPerQuestionMax = Int.random(in: 1...8, using: &random)
        limits.unansweredCreatesMax = Int.random(in: 1...8, using: &random)
        proxy = ModelProxy(limits, members: Self.memberCount, seed: random.next())
        proxy.unreadBytesMax = Int.random(in: 200...4000, using: &random)
    }

    private mutating func chance(_ percent: Int) -> Bool { Int.random(in: 0..<100, using: &random) < percent }
    private mutating func anyKey() -> String { String(Character(UnicodeScalar(UInt8(97 + Int.random(in: 0..<6, using: &random))))) }
    private mutating func anyClient() -> UInt64 { UInt64.random(in: 1...6, using: &random) }
    private mutating func anyLink() -> WatchLink.ID { proxy.streams.keys.sorted().randomElement(using: &random) ?? 0 }

    mutating func step() {
        switch Int.random(in: 0..<100, using: &random) {
        case 0..<14: write()
        case 14..<24:
            let member = Int.random(in: 0..<Self.memberCount, using: &random)
            proxy.cluster.applied[member] = Int64.random(in: proxy.cluster.applied[member]...proxy.cluster.revision, using: &random)
        case 24..<38: proxy.advance(anyLink(), revisions: Int64.random(in: 1...5, using: &random))
        case 38..<56: proxy.arrive(anyLink())
        case 56..<62: proxy.answerQuestion()
        case 62..<71: create()
        case 71..<73: cancel()
        case 73..<74: proxy.close(anyClient())
        case 74..<76: if let id = proxy.clients.keys.sorted().randomElement(using: &random) { proxy.send(id, .progressRequest(.init())) }
        case 76..<77: proxy.cluster.compact(Int64.random(in: 1...proxy.cluster.revision, using: &random))
        case 77..<78: proxy.disconnect(anyLink())
        case 78..<79: proxy.reachable = (0..<Self.memberCount).filter { _ in chance(75) }
        case 79..<80: proxy.streams[anyLink()]?.announceProgress(proxy.cluster)
        case 80..<88: proxy.read(anyClient(), bytes: Int.random(in: 100...3000, using: &random))
        default: proxy.turn(after: .milliseconds(Int64.random(in: 0...30, using: &random)))
        }
        checkMemory()
    }

    private func checkMemory() {
        // A response may exceed a bound when it comes.
        let longest = 3000
        let limits = proxy.watches.limits
        let bytes = proxy.watches.histories.bytes
        var sum = 0
        for group in proxy.watches.links.values.flatMap(\.groups.values) {
            for feed in group.catchingUp + [group.main].compactMap({ $0 }) {
                sum += feed.historyBytes
                #expect(feed.historyBytes <= limits.feedHistoryBytesMax + longest, "seed \(seed)")
            }
        }
        #expect(sum == bytes && bytes <= limits.historyBytesMax, "seed \(seed)")
    }

    private mutating func write() {
        var keys = Set<String>()
        for _ in 0..<Int.random(in: 1...3, using: &random) { keys.insert(anyKey()) }
        let sorted = keys.sorted()
        let puts = sorted.filter { _ in chance(70) }
        proxy.cluster.write(puts: puts, deletes: sorted.filter { !puts.contains($0) })
    }

    private mutating func create() {
        let id = anyClient()
        if proxy.clients[id] == nil { proxy.open(id, isLimited: id == 6, needsLeader: id == 1) }
        let key = anyKey()
        let end = chance(60) ? "" : chance(30) ? "\0" : anyKey()
        let now = proxy.cluster.revision
        let start = chance(50) ? 0 : max(1, now + Int64.random(in: -12...3, using: &random))
        let (flags, filter) = (random.next(), random.next() % 4)
        proxy.create(id, key, to: end) {
            $0.startRevision = start
            $0.prevKv = flags & 3 == 0
            $0.fragment = flags & 4 != 0
            $0.progressNotify = flags & 8 != 0
            if filter < 2, flags & 16 != 0 { $0.filters = [.init(rawValue: Int32(filter))] }
        }
    }

    private mutating func cancel() {
        let id = anyClient()
        guard let watch = proxy.clients[id]?.openWatches.randomElement(using: &random) else { return }
        proxy.cancel(id, watch)
    }

    mutating func finish() {
        proxy.reachable = Array(0..<Self.memberCount)
        proxy.settle()
        // With one more write, members can show that every watch has caught up.
        proxy.cluster.write(puts: ["a"])
        proxy.settle()
        var keys: Set<WatchKey?> = []
        for client in proxy.clients.values {
            client.checkEnd(proxy.cluster)
            for request in client.liveRequests { keys.insert(client.id == 6 ? nil : WatchKey(request)) }
        }
        let limited = proxy.clients[6]?.liveRequests ?? []
        let expected = keys.subtracting([nil]).count + Set(limited.map { WatchKey($0) }).count
        let (feeds, memberWatches) = (proxy.watches.feedCount, proxy.memberWatches)
        #expect(
            feeds == expected && memberWatches == expected,
            "seed \(seed): \(feeds) feeds and \(memberWatches) watches at members for \(expected) different ones")
        for id in proxy.clients.keys.sorted() { proxy.close(id) }
        let isEmpty =
            proxy.watches.links.isEmpty && proxy.watches.watcherCount == 0 && proxy.watches.feedCount == 0 && proxy.watches.histories.bytes == 0
        #expect(isEmpty, "seed \(seed): something is left after the last client")
    }
}
