import Etcd
import Foundation

extension Scenario {
    func keys() async throws {
        let first = try await etcd.put("a/1", "one").revision
        let second = try await etcd.put("a/1", "uno", previous: true)
        same(second.previous?.value, "one")
        same(second.revision, first.next)
        let binary: [UInt8] = [0xFF, 0, 0xFE]
        try await etcd.put(binary, ByteString(Data(binary)))
        for key in ["a/2", "a/3", "b"] { try await etcd.put(key, key) }

        let found = try await etcd.get("a/1")!
        check(found.value == "uno" && found.version == 2 && found.createRevision == first && found.lease == nil, "\(found)")
        same(try await etcd.get("a/1", .init(revision: first))?.value, "one")
        same(try await etcd.get("none"), nil)
        same(try await etcd.get(.prefix([0xFF] as [UInt8])).map(\.value.bytes), [binary])
        same(ByteString(binary).string, nil)
        same(("x\(ByteString(binary))" as ByteString).bytes, [0x78] + binary)

        let page = try await etcd.get(.prefix("a/"), .init(limit: 2, order: .descending(.key), keysOnly: true))
        check(page.map(\.key) == ["a/3", "a/2"] && page.hasMore && page.total == 3 && page[0].value.isEmpty, "\(page)")
        same(try await etcd.get(.from("a/2", upTo: "b")).map(\.key), ["a/2", "a/3"])
        same(try await etcd.get(.from("a/1", upTo: "")).count, 0)
        same(try await etcd.get(.from("", upTo: "a/2")).count, 1)
        same(try await etcd.get(.all, .init(created: 0...first)).map(\.key), ["a/1"])
        same(try await etcd.get(.all, .init(modified: 0...0)).count, 0)
        same(try await etcd.count(.from("a/3")), 3)

        let before = try await etcd.get(.all).revision
        var paged: [ByteString] = []
        try await etcd.forEachPage(of: .prefix("a/"), size: 2) { page in
            paged += page.map(\.key)
            same(page.revision, before)
            try await etcd.delete("a/3")
        }
        same(paged, ["a/1", "a/2", "a/3"])
        do {
            var streamed: [ByteString] = []
            try await etcd.stream(.prefix("a/")) { streamed += $0.map(\.key) }
            same(streamed, ["a/1", "a/2"])
            say("streams")
        } catch let error as EtcdError where error.code == .unimplemented {
            say("does not stream")
        }

        let deleted = try await etcd.delete(.prefix("a/"), previous: true)
        check(deleted.deleted == 2 && deleted.previous.map(\.value) == ["uno", "a/2"], "\(deleted)")
        try await etcd.compact(before: deleted.revision, physical: true)
        same(await failure { try await etcd.get("a/1", .init(revision: first)) }.reason, .compacted)
        same(await failure { try await etcd.get("a/1", .init(revision: 1_000_000)) }.reason, .futureRevision)
        for error in [await failure { try await etcd.put("", "v") }, await failure { try await etcd.setValue(of: "none", to: "v") }] {
            check(error.code == .invalidArgument && error.outcome == .notDone, "\(error)")
        }
    }

    func namespaces() async throws {
        let app = etcd.namespaced("app/")
        for key in ["app", "app0", "zebra"] { try await etcd.put(key, "outside") }
        let watch = try await app.watch(.all)
        try await app.put("k", "v")
        try await app.namespaced("inner/").put("k", "w")
        same(try await etcd.get(.prefix("app/")).map(\.key), ["app/inner/k", "app/k"])
        for range in [KeyRange.all, .prefix(""), .from("a"), .from("a", upTo: "z")] { same(try await app.get(range).map(\.key), ["inner/k", "k"]) }
        same(try await watch.events.prefix(2).reduce([]) { $0 + [$1.key] }, ["k", "inner/k"])
        same(try await app.mirror(.all).snapshot.map(\.key), ["inner/k", "k"])
        let nested = try await app.transaction(if: [.exists("k")], then: [.transaction(if: [.absent("zebra")], then: [.get("k")])])
        guard case .transaction(let inner) = nested.steps[0] else { return check(false, "\(nested)") }
        check(inner.succeeded && inner.reads[0][0].key == "k" && inner.revision == nested.revision, "\(inner)")
        same(await failure { try await app.put("", "v") }.code, .invalidArgument)
        try await app.withLock("lock") { lock in
            same(try await etcd.get(.prefix("app/lock/")).map(\.key), ["app/" + lock.key])
            check(try await etcd.transaction(if: [.holds(lock)], then: []).succeeded)
            try await etcd.put("other", "", lease: lock.lease)
            same(try await app.leaseStatus(lock.lease, keys: true)?.keys, [lock.key])
        }
        same(try await app.delete(.all).deleted, 2)
        same(try await etcd.count(.all), 3)
    }

    func transactions() async throws {
        let lease = try await etcd.grantLease(timeToLive: .seconds(600)).id
        let revision = try await etcd.put("k", "5", lease: lease).revision
        let read = try await etcd.get("k")!
        let conditions: [(TransactionCondition, Bool)] = [
            (.exists("k"), true), (.exists("none"), false), (.absent("none"), true), (.absent(.prefix("k")), false), (.absent(.prefix("n")), true),
            (.value(of: "k", is: "5"), true), (.value(of: "k", .isNot("5")), false), (.value(of: "k", .isLessThan("6")), true),
            (.value(of: "none", .isNot("5")), false), (.version(of: "k", .isGreaterThan(1)), false), (.unchanged(read), true),
            (.createRevision(of: "k", .is(revision)), true), (.modRevision(of: "k", .isLessThan(revision)), false),
            (.lease(of: "k", .is(lease)), true), (.lease(of: "k", .is(nil)), false), (.unwritten(.all, after: revision), true),
            (.unwritten(.all, after: 1), false), (.value(of: "none", is: "5").forEveryKey(in: .prefix("k")), true),
        ]
        for (condition, holds) in conditions { check(try await etcd.transaction(if: [condition], then: []).succeeded == holds, "\(condition)") }

        let result = try await etcd.transaction(if: [.absent("k")], then: [.delete("k")], else: [.setValue(of: "k", to: "6"), .get("k")])
        check(!result.succeeded && result.reads[0][0].value == "6" && result.reads[0][0].lease == lease, "\(result)")
        try await etcd.setLease(of: "k", to: nil)
        same(try await etcd.get("k").map { $0.lease == nil && $0.value == "6" }, true)
        same(await failure { try await etcd.transaction(then: [.put("k", "1"), .put("k", "2")]) }.outcome, .notDone)

        try await withThrowingDiscardingTaskGroup { group in
            for _ in 0..<40 {
                group.addTask {
                    try await etcd.atomically { keys in
                        let count = try await keys.get("count")?.string.flatMap(Int.init) ?? 0
                        same(try await keys.get("copy"), count == 0 ? nil : "\(count)")
                        keys.put("count", "\(count + 1)")
                        keys.put("copy", try await keys.get("count")!)
                    }
                }
            }
        }
        same(try await etcd.get("count")?.value, "40")
    }
}
