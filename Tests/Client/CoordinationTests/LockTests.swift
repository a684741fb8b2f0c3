import EtcdBase
import EtcdWire
import Testing

@testable import EtcdCoordination

@Suite struct LockTests {
    private var cluster = Cluster()

    private func key(_ caller: Int) throws -> String {
        let answer = try #require(cluster.callers[caller].messages.first)
        return String(decoding: try V3lockpb.LockResponse(decoding: answer).key, as: UTF8.self)
    }

    @Test mutating func `a free lock is given at once, under a key of etcd's layout`() throws {
        let caller = cluster.lock("jobs", lease: 0x1234_ABCD)
        cluster.settle()
        #expect(cluster.callers[caller].end?.code == 0)
        #expect(try key(caller) == "jobs/1234abcd")
    }

    @Test mutating func `waiters get the lock in the order in which they came, each when the one before it is gone`() throws {
        let callers = (1...4).map { cluster.lock("jobs", lease: $0) }
        cluster.settle()
        for (position, caller) in callers.enumerated() {
            #expect(callers.map { cluster.callers[$0].end != nil } == callers.indices.map { $0 <= position })
            let unlock = cluster.start(.unlock, V3lockpb.UnlockRequest.with { $0.key = Array("jobs/\(caller + 1)".utf8) })
            cluster.settle()
            #expect(cluster.callers[unlock].end?.code == 0)
        }
        #expect(cluster.keys.isEmpty)
    }

    @Test mutating func `a waiter that leaves the middle of the queue is not waited for, and does not let the next one pass`() throws {
        let callers = (1...3).map { cluster.lock("jobs", lease: $0) }
        cluster.settle()
        cluster.abandon(callers[1])
        cluster.settle()
        #expect(cluster.keys.count == 2)
        #expect(cluster.callers[callers[2]].end == nil)
        cluster.end(lease: 1)
        cluster.settle()
        #expect(cluster.callers[callers[2]].end?.code == 0)
        #expect(cluster.callers[callers[1]].messages.isEmpty)
    }

    @Test mutating func `etcd 11408: a waiter whose lease has ended fails at once, and never gets the lock`() throws {
        let holder = cluster.lock("jobs", lease: 1)
        let waiter = cluster.lock("jobs", lease: 2)
        cluster.settle()
        cluster.end(lease: 2)
        cluster.settle()
        #expect(cluster.callers[holder].end?.code == 0)
        #expect(cluster.callers[waiter].end?.text == "mutex: session is expired" && cluster.callers[waiter].end?.code == 2)

        // Both end together, and the waiter hears of the holder's end first.
        let second = cluster.lock("jobs", lease: 3)
        cluster.settle()
        cluster.end(lease: 1)
        cluster.end(lease: 3)
        cluster.settle()
        #expect(cluster.callers[second].end?.text == "mutex: session is expired")
    }

    @Test mutating func `a client that leaves while it enters the queue leaves no key behind`() throws {
        let caller = cluster.lock("jobs", lease: 1)
        cluster.abandon(caller)
        cluster.settle()
        #expect(cluster.keys.isEmpty && cluster.callers[caller].call.isOver && cluster.callers[caller].messages.isEmpty)
    }

    @Test mutating func `who holds the lock gets it again, and keeps it when the second call is given up`() throws {
        let first = cluster.lock("jobs", lease: 1)
        cluster.settle()
        let again = cluster.lock("jobs", lease: 1)
        cluster.settle()
        #expect(try key(again) == key(first))
        let third = cluster.lock("jobs", lease: 1)
        cluster.abandon(third)
        cluster.settle()
        #expect(cluster.keys.count == 1)
    }

    @Test(arguments: [true, false])
    mutating func `a client that asks twice keeps the lock that one call got, when the other is given up late`(isFirstGivenUp: Bool) throws {
        _ = cluster.lock("jobs", lease: 1)
        let calls = [cluster.lock("jobs", lease: 2), cluster.lock("jobs", lease: 2)]
        let other = cluster.lock("jobs", lease: 3)
        cluster.settle()
        cluster.end(lease: 1)
        let (winner, late) = isFirstGivenUp ? (calls[1], calls[0]) : (calls[0], calls[1])
        while cluster.proceed(winner) {}
        #expect(try key(winner) == "jobs/2")
        cluster.abandon(late)
        cluster.settle()
        #expect(cluster.keys[Array("jobs/2".utf8)] != nil && cluster.callers[other].end == nil)
    }

    @Test(arguments: [true, false])
    mutating func `a request whose answer is lost is repeated, and leaves no key with nobody behind it`(isDone: Bool) throws {
        let caller = cluster.lock("jobs", lease: 1)
        cluster.loseAnswer(caller, isDone: isDone)
        cluster.settle()
        #expect(try key(caller) == "jobs/1")
        let waiter = cluster.lock("jobs", lease: 2)
        cluster.settle()
        cluster.abandon(waiter)
        for _ in 1...3 { cluster.loseAnswer(waiter, isDone: isDone) }
        #expect(!cluster.callers[waiter].call.isOver)
        cluster.settle()
        #expect(cluster.keys.count == 1 && cluster.callers[waiter].call.isOver)

        // A member that is cut off says so at last.
        let cutOff = cluster.lock("jobs", lease: 3)
        while cluster.callers[cutOff].question != nil { cluster.loseAnswer(cutOff, isDone: false) }
        #expect(cluster.callers[cutOff].end?.text == "etcdserver: request timed out")
    }

    @Test mutating func `a call without a lease gets one, and one with an unknown lease is refused`() throws {
        let caller = cluster.start(.lock, V3lockpb.LockRequest.with { $0.name = Array("jobs".utf8) })
        cluster.settle()
        #expect(try key(caller) == "jobs/\(String(cluster.leases.first!, radix: 16))")
        let unknown = cluster.lock("other", lease: 77)
        cluster.leases.remove(77)
        cluster.settle()
        #expect(cluster.callers[unknown].end?.text == "etcdserver: requested lease not found" && cluster.callers[unknown].end?.code == 2)
        let empty = cluster.start(.unlock, V3lockpb.UnlockRequest())
        cluster.settle()
        #expect(cluster.callers[empty].end?.text == "etcdserver: key is not provided" && cluster.callers[empty].end?.code == 2)
    }

    @Test mutating func `a compaction that cancels a waiter's watches does not end its wait`() throws {
        _ = cluster.lock("jobs", lease: 1)
        let waiter = cluster.lock("jobs", lease: 2)
        cluster.settle()
        for _ in 1...3 {
            cluster.compact()
            cluster.settle()
        }
        #expect(cluster.callers[waiter].end == nil)
        cluster.end(lease: 1)
        cluster.settle()
        #expect(cluster.callers[waiter].end?.code == 0)
    }

    /// Every order of answers, watch events, clients that leave and leases that end.
    @Test func `whatever the interleaving, one holds the lock at a time, and everybody who stays gets it or learns that its lease has ended`() throws
    {
        for seed in UInt64(1)...300 {
            var random = RandomSource(seed: seed)
            var cluster = Cluster()
            let count = 6
            var gone: Set<Int> = []
            var held: [Int] = []
            for caller in 0..<count { _ = cluster.lock("l", lease: Int64(caller + 1)) }
            for round in 0... {
                try #require(round < 5000, "seed \(seed): they wait for each other")
                let caller = Int(random.next() % UInt64(count))
                switch random.next() % 40 {
                case 0 where cluster.callers[caller].end == nil && gone.insert(caller).inserted: cluster.abandon(caller)
                case 1: cluster.end(lease: Int64(caller + 1))
                case 2: cluster.compact()
                case 3, 4:
                    // The holder gives the lock back.
                    if cluster.callers[caller].end?.code == 0 { cluster.delete(Array("l/\(caller + 1)".utf8)) }
                default: _ = cluster.proceed(caller)
                }
                // Who was given the lock and still has its key.
                let holders = (0..<count).filter { cluster.callers[$0].end?.code == 0 && cluster.keys[Array("l/\($0 + 1)".utf8)] != nil }
                #expect(holders.count <= 1, "seed \(seed): \(holders) hold the lock")
                held += holders.filter { !held.contains($0) }
                if (0..<count).allSatisfy({ gone.contains($0) && cluster.callers[$0].question == nil || cluster.callers[$0].end != nil }) { break }
            }
            for caller in 0..<count where !gone.contains(caller) {
                let end = try #require(cluster.callers[caller].end)
                #expect(end.code == 0 || !cluster.leases.contains(Int64(caller + 1)), "seed \(seed): caller \(caller) failed: \(end.text)")
            }
        }
    }

    /// Clients that ask twice with the same lease, and give calls up at any time.
    @Test func `whatever the interleaving, a lock that was given stays with its lease until it is given back`() throws {
        for seed in UInt64(1)...500 {
            var random = RandomSource(seed: seed)
            var cluster = Cluster()
            var lost: [Int] = []
            /// Callers whose answer the client has had or will not get.
            var settled: Set<Int> = []
            var holder: Int64?
            func key(_ lease: Int64) -> [UInt8] { Array("l/\(lease)".utf8) }
            for caller in 0..<9 { _ = cluster.lock("l", lease: Int64(caller % 3 + 1)) }
            for _ in 1...400 {
                let caller = Int(random.next() % 9)
                let lease = Int64(caller % 3 + 1)
                switch random.next() % 30 {
                case 0 where settled.insert(caller).inserted: cluster.abandon(caller)
                case 1 where holder == lease:
                    cluster.delete(key(lease))
                    holder = nil
                case 2: cluster.compact()
                case 3: cluster.loseAnswer(caller, isDone: random.next() % 2 == 0)
                default: _ = cluster.proceed(caller)
                }
                for winner in 0..<9 where cluster.callers[winner].end?.code == 0 && settled.insert(winner).inserted {
                    let winning = Int64(winner % 3 + 1)
                    #expect(holder == nil || holder == winning, "seed \(seed): \(winning) got what \(holder ?? 0) holds")
                    holder = winning
                }
                if let holder, cluster.keys[key(holder)] == nil { lost.append(Int(holder)) }
                try #require(lost.isEmpty, "seed \(seed): the holder's key is gone")
            }
        }
    }
}
