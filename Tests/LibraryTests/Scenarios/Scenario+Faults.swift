import Etcd
import Foundation
import Synchronization

/// Checks that the bodies of one lock follow each other.
private final class Turns: Sendable {
    private let state: Mutex<(isHeld: Bool, last: Revision)> = Mutex((false, 0))

    func enter(_ lock: HeldLock) {
        state.withLock {
            check(!$0.isHeld && $0.last < lock.fencingRevision, "\(lock.key) overlaps the holder of revision \($0.last)")
            $0 = (true, lock.fencingRevision)
        }
    }

    func leave() { state.withLock { $0.isHeld = false } }
}

extension Scenario {
    func bareConditions() async throws {
        for number in 0..<200 {
            let revision = try await etcd.put("state", "\(number)").revision
            check(try await etcd.transaction(if: [.value(of: "state", is: "\(number)")], then: []).succeeded, "write \(number) is missed")
            let failed = try await etcd.transaction(if: [.absent("state")], then: [])
            check(!failed.succeeded && failed.steps.isEmpty, "\(failed)")
            if number % 20 == 0 { same(try await etcd.transaction(then: []).revision, revision) }
        }
    }

    /// Three clients compete for locks, and each has a busy mirror. The test freezes one member after the other, and the tokens end.
    func holds() async throws {
        let count = Int(CommandLine.arguments[3])!
        let clients = try (0..<3).map { _ in try EtcdClient(configuration) }
        var mirrors: [KeyMirror] = []
        for client in clients { mirrors.append(try await client.mirror(.prefix("busy/"))) }
        let writer = Task {
            while !Task.isCancelled {
                for batch in 0..<10 { _ = try? await etcd.transaction(then: (0..<100).map { .put("busy/\(batch)-\($0)", "x") }) }
                _ = try? await etcd.delete(.prefix("busy/"))
                try? await Task.sleep(for: .milliseconds(300))
            }
        }
        say("holding")
        let locks = (0..<max(count / 10, 4)).map { _ in Turns() }
        try await withThrowingDiscardingTaskGroup { group in
            for number in 0..<count {
                group.addTask {
                    let turns = locks[number % locks.count]
                    try await clients[number % 3].withLock("locks/\(number % locks.count)") { lock in
                        turns.enter(lock)
                        defer { turns.leave() }
                        try await Task.sleep(for: .seconds(4))
                    }
                }
            }
        }
        writer.cancel()
        await writer.value
        await ask("done")
        let stored = try await etcd.get(.prefix("busy/"))
        for mirror in mirrors { check(try await mirror.snapshot(atLeast: stored.revision).count == etcd.count(.prefix("busy/"))) }
    }

    /// The test's relay drops all traffic for a while. The connections from before stay silent, as they do while TCP backs off.
    func outage() async throws {
        try await etcd.withLock("lock", timeToLive: .seconds(20)) { lock in
            await ask("holding")
            check(lock.isHeld)
        }
    }

    /// Works through a bad day. It reports what is acknowledged, what it sees, and how often two had one lock, for the day to judge.
    func badDay() async throws {
        final class Holders: Sendable { let state: Mutex<(last: HeldLock?, overlaps: Int)> = Mutex((nil, 0)) }
        let mirror = try await etcd.with(timeout: .seconds(90)).mirror(.prefix("data/"))
        let (holders, rival) = (Holders(), try EtcdClient(configuration))
        for client in [etcd, rival] {
            Task {
                while true {
                    _ = try? await client.withLock("library/lock", timeToLive: .seconds(5)) { lock in
                        holders.state.withLock { $0 = (lock, $0.overlaps + ($0.last?.isHeld == true ? 1 : 0)) }
                        try await Task.sleep(for: .seconds(2))
                    }
                    try await Task.sleep(for: .milliseconds(200))
                }
            }
        }
        var words = await ask("ready").split(separator: " ")
        while let command = words.first {
            var answer = "failed"
            switch command {
            case "put": if let put = try? await etcd.put(words[1], words[2]) { answer = "\(put.revision)" }
            case "lock":
                answer = (try? await etcd.withLock("library/other", timeToLive: .seconds(5), waitAtMost: .seconds(2)) { _ in "held" }) ?? answer
            case "overlaps": answer = "\(holders.state.withLock { $0.overlaps })"
            default:
                let keys = mirror.snapshot
                answer = (["\(keys.revision)"] + keys.map { "\($0.key)@\($0.modRevision)" }).joined(separator: " ")
            }
            words = await ask(answer).split(separator: " ")
        }
    }
}
