import Etcd
import Foundation

extension Scenario {
    func watches() async throws {
        let all = try await etcd.watch(.prefix("w/"), previous: true)
        let deletions = try await etcd.watch("w/a", only: .delete)
        let first = try await etcd.transaction(then: [.put("w/a", "1"), .put("w/b", "1")]).revision
        same(all.startRevision, first)
        var responses = all.makeAsyncIterator()
        same(try await responses.next()?.events.map(\.key), ["w/a", "w/b"])
        let last = try await etcd.delete("w/a").revision
        let deletion = try await responses.next()!.events[0]
        check(deletion.kind == .delete && deletion.previous?.value == "1" && deletion.revision == last, "\(deletion)")
        same(try await deletions.events.first { _ in true }?.revision, last)
        same(try await etcd.watch(.prefix("w/"), from: first).events.prefix(3).reduce([]) { $0 + [$1.kind] }, [.put, .put, .delete])

        let oneByOne = try await etcd.watch(.prefix("w/"), from: first)
        for key: ByteString in ["w/a", "w/b", "w/a"] { same(try await oneByOne.events.first { _ in true }?.key, key) }

        let elsewhere = try await etcd.put("x", "").revision
        let future = try await etcd.watch("x", from: 1_000_000)
        let asking = Task {
            while true {
                all.requestProgress()
                try await Task.sleep(for: .milliseconds(100))
            }
        }
        same(try await responses.next().map { $0.events.isEmpty && $0.revision == elsewhere }, true)
        asking.cancel()
        future.cancel()

        let reader = Task { try await deletions.first { _ in true } }
        reader.cancel()
        await expectCancellation { try await reader.value }
        try await etcd.put("w/a", "2")
        let again = try await etcd.delete("w/a").revision
        same(try await deletions.first { _ in true }?.revision, again)

        let waiting = Task { try await deletions.first { _ in true } }
        deletions.cancel()
        same(try await waiting.value, nil)
        same(try await deletions.first { _ in true }, nil)

        try await etcd.compact(before: again)
        do {
            for try await response in try await etcd.watch(.all, from: first) { check(false, "\(response)") }
            check(false, "the watch has ended in silence")
        } catch let canceled as WatchCanceled {
            same(canceled.compactRevision, again)
        }
    }

    func backpressure() async throws {
        let (slow, quick) = (try await etcd.watch(.prefix("big/")), try await etcd.watch(.prefix("big/")))
        let value = [UInt8](repeating: 7, count: 100_000)
        var revisions: [Revision] = []
        var events = quick.events.makeAsyncIterator()
        for number in 0..<100 {
            revisions.append(try await etcd.put("big/\(number)", value).revision)
            same(try await events.next()?.revision, revisions.last)
        }
        quick.cancel()
        await ask("no watch is left at the server")
        let kept = try await slow.first { _ in true }!.events.map(\.revision)
        check(kept.count <= 11, "\(kept.count) events were kept")
        same(try await slow.events.prefix(100 - kept.count).reduce(kept) { $0 + [$1.revision] }, revisions)
    }

    func mirrors() async throws {
        var dice = Dice()
        func write(puts: Int, deletes: Int) async throws -> Revision {
            let numbers = Array(0..<2000).shuffled(using: &dice)
            let steps =
                numbers.prefix(puts).map { TransactionStep.put("m/\($0)", "\(dice.next())") } + numbers.suffix(deletes).map { .delete("m/\($0)") }
            return try await etcd.transaction(then: steps).revision
        }
        for _ in 0..<7 { _ = try await write(puts: 120, deletes: 0) }
        let mirror = try await etcd.mirror(.prefix("m/"))
        var snapshots = [mirror.snapshot]
        for round in 0..<24 {
            snapshots.append(try await mirror.snapshot(atLeast: write(puts: 100, deletes: 20)))
            if round % 8 == 7 { snapshots.append(try await mirror.snapshot(atLeast: etcd.delete(.prefix("m/1")).revision)) }
        }
        for snapshot in snapshots {
            let stored = try await etcd.get(.prefix("m/"), .init(revision: snapshot.revision)).keyValues
            check(Array(snapshot) == stored && snapshot.count == stored.count, "at \(snapshot.revision)")
            same(snapshot["m/77"], stored.first { $0.key == "m/77" })
            same(Array(snapshot.withPrefix("m/3")), stored.filter { $0.key.starts(with: "m/3".utf8) })
        }

        let elsewhere = try await etcd.put("other", "").revision
        same(try await mirror.snapshot(atLeast: elsewhere).revision, elsewhere)
        var updates = mirror.updates.makeAsyncIterator()
        same(try await updates.next()?.revision, elsewhere)
        try await etcd.delete(.prefix("m/"))
        same(try await updates.next()?.isEmpty, true)
        mirror.cancel()
        check(try await updates.next() == nil)
    }

    /// The test kills members and compacts, while it writes the same number to two keys and replaces a third.
    func churn() async throws {
        let mirror = try await etcd.mirror(.prefix("churn/"))
        let states = Task {
            for try await keys in mirror.updates {
                let number = keys["churn/a"]?.value
                check(keys["churn/b"]?.value == number && keys.withPrefix("churn/only/").map(\.value) == [number].compactMap { $0 }, "\(Array(keys))")
            }
        }
        let versions = Task {
            while true {
                let read = try await etcd.get(.key("churn/a"))
                var version = read.first?.version ?? 0
                do {
                    for try await event in try await etcd.watch("churn/a", from: read.revision.next).events {
                        version += 1
                        same(event.current?.version, version)
                    }
                } catch let canceled as WatchCanceled {
                    check(canceled.compactRevision != nil, "\(canceled)")
                }
            }
        }
        try await etcd.withRegistration(of: "service", at: "here:1", timeToLive: .seconds(2)) {
            while await ask("equal") == "compare" {
                let stored = try await etcd.get(.prefix("churn/"))
                same(Array(try await mirror.snapshot(atLeast: stored.revision)), stored.keyValues)
                try await until { try await etcd.resolve("service").count == 1 }
            }
        }
        for task in [states, versions] {
            task.cancel()
            guard case .failure(let error) = await task.result else { return check(false, "no error") }
            check(error is CancellationError || (error as? EtcdError)?.isCancellation == true, "\(error)")
        }
    }

    /// The test restores the cluster, and writes past the mirror's revision before the client can reach it again.
    func overtaken() async throws {
        try await etcd.put("r/lost", "")
        let mirror = try await etcd.mirror(.prefix("r/"), checkEvery: .seconds(3600))
        let last = Revision(rawValue: Int64(await ask("restore"))!)
        for try await keys in mirror.updates {
            check(keys["r/lost"] == nil || keys.count == 1, "two histories: \(keys.map(\.key))")
            if keys.revision >= last { return same(Array(keys), try await etcd.get(.prefix("r/")).keyValues) }
        }
    }

    func restore() async throws {
        try await etcd.put("r/kept", "1")
        await ask("save")
        for number in 0..<20 { try await etcd.put("r/lost", "\(number)") }
        let mirror = try await etcd.mirror(.prefix("r/"))
        await ask("stop")
        try await until { mirror.age > .seconds(2) }
        same(mirror.snapshot.count, 2)
        await ask("restore")
        same(try await mirror.updates.first { $0.count == 1 }?.first?.key, "r/kept")
        try await etcd.put("r/new", "")
        _ = try await mirror.updates.first { $0["r/new"] != nil }
    }
}
