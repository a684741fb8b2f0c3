import EtcdBase
import Lease
import Testing

private let start = Instant(nanoseconds: 1_000_000_000_000)

private func after(_ seconds: Int64) -> Instant { start + .seconds(seconds) }

private func text(_ keys: [Bytes]) -> [String] { keys.map(\.string) }

private func primary(minimumTTL: Int64 = 2, checkpointInterval: Interval? = nil) -> Lessor {
    var lessor = Lessor(minimumTTL: minimumTTL, checkpointInterval: checkpointInterval)
    lessor.promote(extension: .zero, now: start)
    return lessor
}

@Suite struct LessorTests {
    @Test(arguments: [(-5, 2), (0, 2), (1, 2), (2, 2), (3, 3), (9_000_000_000, 9_000_000_000)] as [(Int64, Int64)])
    func `a TTL at or below the minimum becomes the minimum`(asked: Int64, granted: Int64) throws {
        var lessor = primary()
        let row = try lessor.grant(LeaseID(7), ttl: asked, now: start)
        #expect(row == LeaseRow(id: LeaseID(7), ttl: granted))
    }

    @Test func `grants are refused with etcd's codes and texts`() throws {
        var lessor = primary()
        _ = try lessor.grant(LeaseID(1), ttl: 10, now: start)
        func refusal(_ id: Int64, _ ttl: Int64, _ lessor: inout Lessor) -> LeaseError? {
            do {
                _ = try lessor.grant(LeaseID(id), ttl: ttl, now: start)
                return nil
            } catch { return error }
        }
        let exists = refusal(1, 10, &lessor)
        #expect(exists == .alreadyExists && exists?.message == "etcdserver: lease already exists")
        let long = refusal(2, 9_000_000_001, &lessor)
        #expect(long == .ttlTooLarge && long?.message == "etcdserver: too large lease TTL")
        let none = refusal(0, 10, &lessor)
        #expect(none == .notFound)
        let count = lessor.count
        #expect(count == 1)
    }

    @Test func `a lease expires at its deadline and not before`() throws {
        var lessor = primary()
        _ = try lessor.grant(LeaseID(1), ttl: 10, now: start)
        let deadline = lessor.nextDeadline
        #expect(deadline == after(10))
        let early = lessor.expired(now: after(10) - .nanoseconds(1))
        #expect(early.isEmpty)
        let due = lessor.expired(now: after(10))
        #expect(due == [LeaseID(1)])
    }

    @Test func `a revocation that is not applied is proposed again after three seconds`() throws {
        var lessor = primary()
        _ = try lessor.grant(LeaseID(1), ttl: 10, now: start)
        let rounds = [10, 11, 12, 13, 14].map { lessor.expired(now: after($0)).count }
        #expect(rounds == [1, 0, 0, 1, 0])
        _ = try lessor.revoke(LeaseID(1))
        let late = lessor.expired(now: after(100))
        #expect(late.isEmpty)
    }

    @Test func `a round returns the leases that expired first, up to its limit`() throws {
        var lessor = primary()
        for id in 1...1200 { _ = try lessor.grant(LeaseID(Int64(id)), ttl: 10 + Int64(id % 3), now: start) }
        let first = lessor.expired(now: after(20))
        let second = lessor.expired(now: after(20))
        let third = lessor.expired(now: after(20))
        #expect([first.count, second.count, third.count] == [500, 500, 200])
        #expect(Set(first + second + third).count == 1200)
        #expect(first.prefix(400).allSatisfy { $0.rawValue % 3 == 0 })
    }

    @Test func `each renewal starts the TTL again`() throws {
        var lessor = primary()
        _ = try lessor.grant(LeaseID(1), ttl: 10, now: start)
        for second in 1...1000 {
            let renewal = lessor.renew(LeaseID(1), now: after(Int64(second)))
            #expect(renewal == .renewed(ttl: 10))
        }
        let deadline = lessor.nextDeadline
        #expect(deadline == after(1010))
        let due = lessor.expired(now: after(1009))
        #expect(due.isEmpty)
    }

    @Test func `unknown and expired leases are not renewed, and a follower renews none`() throws {
        var lessor = primary()
        _ = try lessor.grant(LeaseID(1), ttl: 10, now: start)
        let unknown = lessor.renew(LeaseID(2), now: start)
        let expired = lessor.renew(LeaseID(1), now: after(10))
        lessor.demote()
        let follower = lessor.renew(LeaseID(1), now: start)
        #expect(unknown == .unknown && expired == .expired && follower == .notPrimary)
    }

    @Test func `the time-to-live is rounded down to seconds and ends at zero`() throws {
        var lessor = primary()
        _ = try lessor.grant(LeaseID(1), ttl: 10, now: start)
        var seen: [Int64] = []
        for milliseconds in [0, 1, 999, 1000, 1001, 9_999, 10_000, 12_000] as [Int64] {
            seen.append(try lessor.timeToLive(LeaseID(1), now: start + .milliseconds(milliseconds)).ttl)
        }
        #expect(seen == [10, 9, 9, 9, 8, 0, 0, 0])
        var refusal: LeaseError?
        do { _ = try lessor.timeToLive(LeaseID(9), now: start) } catch { refusal = error }
        #expect(refusal == .notFound)
    }

    @Test func `only the leader answers a time-to-live request`() throws {
        var lessor = primary()
        _ = try lessor.grant(LeaseID(1), ttl: 10, now: start)
        lessor.demote()
        var refusal: LeaseError?
        do { _ = try lessor.timeToLive(LeaseID(1), now: after(1)) } catch { refusal = error }
        #expect(refusal == .notPrimary)
        lessor.promote(extension: .seconds(1), now: after(5))
        let status = try lessor.timeToLive(LeaseID(1), now: after(5))
        #expect(status.grantedTTL == 10 && status.ttl == 11)
    }

    @Test func `leases are listed by deadline`() throws {
        var lessor = primary()
        for (id, ttl) in [(1, 30), (2, 10), (3, 20), (4, 10)] as [(Int64, Int64)] { _ = try lessor.grant(LeaseID(id), ttl: ttl, now: start) }
        let list = lessor.list().map(\.rawValue)
        #expect(list == [2, 4, 3, 1])
    }

    @Test func `no lease expires at a follower`() throws {
        var lessor = Lessor(minimumTTL: 2)
        _ = try lessor.grant(LeaseID(1), ttl: 10, now: start)
        let due = lessor.expired(now: after(1_000_000))
        let next = lessor.nextDeadline
        #expect(due.isEmpty && next == nil)
    }

    @Test func `a new leader gives each lease its whole TTL and an election timeout`() throws {
        var lessor = Lessor(minimumTTL: 2)
        _ = try lessor.grant(LeaseID(1), ttl: 10, now: start)
        lessor.promote(extension: .seconds(1), now: after(500))
        let next = lessor.nextDeadline
        #expect(next == after(511))
        _ = lessor.renew(LeaseID(1), now: after(505))
        let renewed = lessor.nextDeadline
        #expect(renewed == after(515))
    }

    @Test func `a new leader spreads the deadlines of many leases to 750 in a second, and shortens none`() throws {
        var lessor = Lessor(minimumTTL: 2)
        for id in 1...10_000 { _ = try lessor.grant(LeaseID(Int64(id)), ttl: id.isMultiple(of: 2) ? 60 : 65, now: start) }
        lessor.promote(extension: .seconds(1), now: start)
        var ends: [Int64] = []
        for tenth in 0..<1000 {
            let due = lessor.expired(now: start + .milliseconds(Int64(tenth) * 100), limit: .max)
            for id in due {
                #expect(tenth >= (id.rawValue.isMultiple(of: 2) ? 610 : 660))
                _ = try lessor.revoke(id)
                ends.append(Int64(tenth))
            }
        }
        #expect(ends.count == 10_000)
        for (index, end) in ends.enumerated() where index >= 760 { #expect(end - ends[index - 760] >= 10) }
    }

    @Test func `the deadlines of few leases are not spread`() throws {
        var lessor = Lessor(minimumTTL: 2)
        for id in 1...999 { _ = try lessor.grant(LeaseID(Int64(id)), ttl: 60, now: start) }
        lessor.promote(extension: .seconds(1), now: start)
        let due = lessor.expired(now: after(61), limit: .max)
        #expect(due.count == 999)
    }

    @Test func `a revocation that is lost with its leader is proposed by the next leader`() throws {
        var lessor = primary()
        _ = try lessor.grant(LeaseID(1), ttl: 10, now: start)
        _ = lessor.expired(now: after(10))
        lessor.demote()
        let none = lessor.expired(now: after(20))
        lessor.promote(extension: .seconds(1), now: after(20))
        let kept = lessor.expired(now: after(30))
        let again = lessor.expired(now: after(31))
        #expect(none.isEmpty && kept.isEmpty && again == [LeaseID(1)])
    }
}
