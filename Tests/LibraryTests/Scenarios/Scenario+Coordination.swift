import Etcd
import Foundation
import Synchronization

extension Scenario {
    func leases() async throws {
        let chosen = try await etcd.grantLease(timeToLive: .milliseconds(99_001), id: LeaseID(rawValue: 255))
        check(chosen.timeToLive == .seconds(100) && "\(chosen.id)" == "ff", "\(chosen)")
        same(await failure { try await etcd.grantLease(timeToLive: .seconds(5), id: chosen.id) }.code, .failedPrecondition)
        same(try await etcd.renewLease(chosen.id), chosen)
        same(try await etcd.leases(), [chosen.id])
        try await etcd.revokeLease(chosen.id)
        same(try await etcd.leaseStatus(chosen.id), nil)
        same(await failure { try await etcd.renewLease(chosen.id) }.reason, .leaseNotFound)
        same(await failure { try await etcd.grantLease(timeToLive: .zero) }.code, .invalidArgument)
        same(await failure { try await etcd.grantLease(timeToLive: .seconds(Int64.max)) }.code, .outOfRange)

        let kept = try await etcd.grantLease(timeToLive: .seconds(6)).id
        let keeper = Task { try await etcd.keepAlive(kept) }
        try await etcd.withLease(timeToLive: .seconds(6)) { lease in
            try await etcd.put("scoped", "", lease: lease)
            // One that is not renewed shows that the time of the others has passed.
            let clock = try await etcd.grantLease(timeToLive: .seconds(7)).id
            try await until { try await etcd.leaseStatus(clock) == nil }
            same(Set(try await etcd.leases()), [lease, kept])
        }
        same(try await etcd.get("scoped"), nil)
        try await etcd.revokeLease(kept)
        same(await failure { try await keeper.value }.reason, .leaseNotFound)

        let revoked = await failure {
            try await etcd.withLease(timeToLive: .seconds(3)) { lease in
                try await etcd.revokeLease(lease)
                try await forever()
            }
        }
        same(revoked.reason, .leaseLost)
    }

    func locks() async throws {
        final class Holders: Sendable {
            let state = Mutex<(isHeld: Bool, last: Revision, count: Int)>((false, 0, 0))
        }
        let holders = Holders()
        try await withThrowingDiscardingTaskGroup { group in
            for _ in 0..<30 {
                group.addTask {
                    try await etcd.withLock("lock", timeToLive: .seconds(60)) { lock in
                        holders.state.withLock {
                            check(!$0.isHeld && $0.last < lock.fencingRevision, "\($0)")
                            $0 = (true, lock.fencingRevision, $0.count + 1)
                        }
                        same(try await etcd.leader(of: "lock")?.fencingRevision, lock.fencingRevision)
                        holders.state.withLock { $0.isHeld = false }
                    }
                }
            }
        }
        same(holders.state.withLock { $0.count }, 30)

        let released = try await etcd.withLock("lock", waitAtMost: .zero) { lock in
            for wait in [Duration.zero, .milliseconds(100)] {
                var error: EtcdError
                // On a busy machine a request may need more than the second that it gets.
                repeat {
                    error = await failure { try await etcd.withLock("lock", waitAtMost: wait) { _ in check(false, "twice") } }
                } while error.isTransient
                check(error.reason == .lockHeld && error.outcome == .notDone, "\(error)")
            }
            check(lock.isHeld)
            return lock
        }
        check(!released.isHeld)
        check(try await !etcd.transaction(if: [.holds(released)], then: []).succeeded)

        try await etcd.put("jobs/1", "data")
        var blocked: EtcdError
        repeat { blocked = await failure { try await etcd.withLock("jobs", waitAtMost: .zero) { _ in } } } while blocked.isTransient
        check(blocked.message.contains("waits for the deletion of jobs/1"), "\(blocked)")
        try await etcd.delete("jobs/1")

        // A waiter that is cancelled leaves the queue, and one whose lease is revoked enters it again.
        let patient = try await etcd.withLock("lock") { _ in
            let impatient = Task { try await etcd.withLock("lock") { _ in check(false, "twice") } }
            try await until { try await etcd.count(.prefix("lock/")) == 2 }
            impatient.cancel()
            await expectCancellation { try await impatient.value }
            same(try await etcd.count(.prefix("lock/")), 1)
            let patient = Task { try await etcd.withLock("lock") { $0.isHeld } }
            try await until { try await etcd.count(.prefix("lock/")) == 2 }
            try await etcd.revokeLease(etcd.get(.prefix("lock/"), .init(order: .descending(.createRevision)))[0].lease!)
            try await until { try await etcd.count(.prefix("lock/")) == 2 }
            return patient
        }
        check(try await patient.value)

        let deleted = await failure {
            try await etcd.withLock("lock", timeToLive: .seconds(600)) { lock in
                try await etcd.delete(lock.key)
                try? await forever()
                check(!lock.isHeld)
            }
        }
        same(deleted.reason, .leaseLost)
        struct Own: Error {}
        do { try await etcd.withLock("lock") { _ in throw Own() } } catch { check(error is Own) }
        same(await failure { try await etcd.withLock("") { _ in } }.code, .invalidArgument)
        try await until { try await etcd.leases().isEmpty }
    }

    /// The test holds the lock with `etcdctl` first, and then waits for it.
    func otherLocks() async throws {
        same(await failure { try await etcd.withLock("shared", waitAtMost: .zero) { _ in } }.reason, .lockHeld)
        say("waiting")
        try await etcd.withLock("shared") { _ in await ask("holding") }
    }

    func elections() async throws {
        var leaders = try await etcd.observeLeader(of: "vote").makeAsyncIterator()
        same(try await leaders.next(), .some(nil))
        let (proclaims, resigns) = (Handover<Void>(), Handover<Void>())
        let first = Task {
            try await etcd.withLeadership(of: "vote", as: "first") { leadership in
                await proclaims.take()
                try await leadership.proclaim("first, again")
                await resigns.take()
                return leadership
            }
        }
        same(try await leaders.next()??.value, "first")
        let second = Task { try await etcd.withLeadership(of: "vote", as: "second") { _ in try await forever() } }
        try await until { try await etcd.count(.prefix("vote/")) == 2 }
        proclaims.give(())
        same(try await leaders.next()??.value, "first, again")
        resigns.give(())
        same(try await leaders.next()??.value, "second")
        same(await failure { try await first.value.proclaim("late") }.reason, .leaseLost)
        same(try await etcd.leader(of: "vote")?.value, "second")
        second.cancel()
        same(try await leaders.next(), .some(nil))
    }

    func services() async throws {
        try await etcd.put("web/go", #"{"Op":0,"Addr":"go:1","Metadata":{"weight":3,"zone":"b"}}"#)
        try await etcd.put("web/noise", "not JSON")
        try await etcd.put("webs/other", #"{"Addr":"other:1"}"#)
        let (go, own) = (ServiceInstance(address: "go:1", metadata: ["zone": "b"]), ServiceInstance(address: "swift:1", metadata: ["a\"": "\n"]))
        var lists = try await etcd.observeInstances(of: "web").makeAsyncIterator()
        same(try await lists.next(), [go])
        try await etcd.withRegistration(of: "web", at: own.address, metadata: own.metadata) {
            same(try await etcd.resolve("web"), [go, own])
            same(try await lists.next(), [go, own])
            same(try await etcd.get("web/swift:1")?.value, #"{"Op":0,"Addr":"swift:1","Metadata":{"a\"":"\n"}}"#)
            try await etcd.delete("web/swift:1")
            try await until { try await etcd.resolve("web") == [go, own] }
            try await etcd.revokeLease(etcd.get("web/swift:1")!.lease!)
            try await until { try await etcd.resolve("web") == [go, own] }
        }
        same(try await etcd.resolve("web"), [go])
        try await until { try await etcd.leases().isEmpty }
    }

    /// The test delays the responses and then drops all traffic. Meanwhile, other tasks keep all threads busy.
    func cutOff() async throws {
        let error = await failure {
            try await etcd.withLock("cut", timeToLive: .seconds(10)) { lock in
                await withTaskCancellationHandler {
                    await ask("holding")
                    for _ in 0..<ProcessInfo.processInfo.activeProcessorCount { Task.detached { while lock.isHeld { usleep(1000) } } }
                    try? await forever()
                } onCancel: {
                    say("cancelled at \(DispatchTime.now().uptimeNanoseconds)")
                }
            }
        }
        same(error.reason, .leaseLost)
        await ask("lost")
    }
}
