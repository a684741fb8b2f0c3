import Etcd
import Foundation
import Synchronization

private final class Row {}

private actor Ledger {
    private var entries: [Revision] = []

    func record(with etcd: EtcdClient) async throws -> Int {
        var local = 0
        try await etcd.withLock("ledger") { lock in entries.append(lock.fencingRevision) }
        try await etcd.withLeadership(of: "ledger", as: Data([1])) { lock in entries.append(lock.fencingRevision) }
        try await etcd.withLease { _ in
            preconditionIsolated()
            local += 1
        }
        let abstract: any EtcdClientProtocol = etcd
        try await abstract.withLock("ledger") { lock in
            preconditionIsolated()
            entries.append(lock.fencingRevision)
        }
        let rows: [Row] = [try await etcd.withLock("ledger") { _ in Row() }, try await abstract.withLease { _ in Row() }]
        try await abstract.withRegistration(of: "ledger", at: "a:1") {
            preconditionIsolated()
            local += rows.count
        }
        return entries.count + local
    }
}

private struct StandIn: EtcdClientProtocol {
    let watch: Watch
    let mirror: KeyMirror

    func watch(range: KeyRange, from revision: Revision?, only kind: WatchEvent.Kind?, previous: Bool, progress: Bool) -> Watch { watch }
    func mirror(range: KeyRange, checkEvery: Duration) -> KeyMirror { mirror }
    func get(range: KeyRange, options: ReadOptions) -> ReadResult { ReadResult(keyValues: mirror.snapshot.filter { range.contains($0.key) }) }

    func transaction(conditions: [TransactionCondition], success: [TransactionStep], failure: [TransactionStep]) -> TransactionResult {
        TransactionResult(succeeded: conditions == [.absent("none")] && success == [.put("none", "1")], revision: 2)
    }
}

extension Scenario {
    func bytes() async throws {
        var dice = Dice()
        let escape = Array(("\(ByteString([0x80]))" as String).utf8)
        let samples: [[UInt8]] =
            [escape, escape + [0xFF] + escape, Array(0...255), [0xE2, 0x82], Array("é\u{FFFD}😀".utf8)]
            + (0..<2000).map { _ in
                (0..<6).flatMap { _ in
                    Bool.random(using: &dice) ? [.random(in: 0...255, using: &dice)] : escape.prefix(.random(in: 0...escape.count, using: &dice))
                }
            }
        for sample in samples { same(KeyRange.key("<\(ByteString(sample))>").start.bytes, [0x3C] + sample + [0x3E]) }
        same("\(ByteString("é\u{FFFD}😀"))", "é\u{FFFD}😀")
        let selected: ByteString = ByteString("\u{FFFD}\u{E0100}".utf8)
        same(ByteString(selected.string!), selected)
        same(KeyValue(key: "k", value: Data([1])).value, ElectedLeader(value: Data([1]), fencingRevision: 1).value)

        let (raw, text): (ByteString, String) = (ByteString([0xFF, 0, 0x80]), "text")
        try await etcd.put("a/\(raw)", text)
        try await etcd.put(text, "v:\(raw)")
        try await etcd.transaction(if: [.exists("a/\(raw)")], then: [.put("b/\(raw.dropFirst())", "\(raw)")])
        same(
            try await etcd.get(.all).map { [$0.key, $0.value] },
            [["a/" + raw, "text"], [ByteString([0x62, 0x2F, 0, 0x80]), raw], ["text", "v:" + raw]])

        try await etcd.put("data", Data([1, 2, 3]).dropFirst())
        check(try await etcd.transaction(if: [.value(of: "data", is: ContiguousArray<UInt8>([2, 3]))], then: [.put("data", "ab".utf8)]).succeeded)
        try await etcd.setValue(of: "data", to: raw.bytes[1...])
        same(try await etcd.get("data")?.value.bytes, [0, 0x80])
    }

    func ordinaryCode() async throws {
        try await EtcdClient(endpoints: endpoints).with(timeout: .seconds(60)).put("k", "0")
        _ = EtcdClient.Configuration(endpoints: "a:1,b:1".split(separator: ","))
        same(try await Ledger().record(with: etcd), 6)

        let abstract: any EtcdClientProtocol = etcd
        let inner: any EtcdClientProtocol = abstract.namespaced("n/").with(timeout: .seconds(60))
        for key in ["a", "b"] { try await inner.put(key, "0") }
        try await inner.setValue(of: "b", to: Data([0x31]))
        var pages: [[ByteString]] = []
        try await inner.forEachPage(of: .all, size: 1) { pages.append($0.map(\.value)) }
        same(pages, [["0"], ["1"]])
        check(try await etcd.transaction(if: [.exists("n/a")]).succeeded)
        check(try await !abstract.transaction(if: [.exists("a")], else: [.get("a")]).succeeded)

        try await cancelledTasks()
        try await limitsOfAtomically()

        var attempts = 0
        let starved = await failure {
            try await etcd.with(timeout: .seconds(2)).atomically { keys in
                attempts += 1
                _ = try await keys.get("k")
                try await etcd.put("k", "\(attempts)")
                keys.put("k", "never")
            }
        }
        check(starved.code == .deadlineExceeded && attempts < 100, "\(starved) after \(attempts) attempts")

        final class Spans: Sendable { let ended: Mutex<[String]> = Mutex([]) }
        let spans = Spans()
        var traced = configuration
        traced.trace = { call in
            call.metadata[call.method.hasSuffix("Range") ? "not a name" : "traceparent"] = "00-1-2-01"
            return { [method = call.method] error in spans.ended.withLock { $0.append("\(method) \(error == nil)") } }
        }
        try await withEtcdClient(traced) { client in
            try await client.put("k", "v")
            _ = await failure { try await client.get("k") }
        }
        same(spans.ended.withLock { $0 }, ["/etcdserverpb.KV/Put true", "/etcdserverpb.KV/Range false"])
    }

    func standIns() async throws {
        let red = KeyValue(key: "vote/1", value: "red")
        let (watch, changes) = Watch.makeStream()
        let (mirror, show) = try await KeyMirror.makeStream(KeySnapshot(keyValues: [], revision: 1))
        let etcd: any EtcdClientProtocol = StandIn(watch: watch, mirror: mirror)
        var leaders = try await etcd.observeLeader(of: "vote").makeAsyncIterator()
        same(try await leaders.next(), .some(nil))
        await show(KeySnapshot(keyValues: [red], revision: 2))
        same(try await leaders.next(), ElectedLeader(value: "red", fencingRevision: 1))
        same(try await etcd.get("vote/1"), red)
        try await etcd.atomically { if try await $0.get("none") == nil { $0.put("none", "1") } }
        changes.yield(WatchResponse(events: [WatchEvent(put: red), WatchEvent(delete: "vote/1", revision: 3)], revision: 3))
        changes.finish()
        same(try await etcd.watch("vote/1").events.reduce([]) { $0 + [$1.kind] }, [.put, .delete])
        same(await failure { try await etcd.delete("k") }.code, .unimplemented)
    }

    /// The password is replaced while a lock is held, first in the cluster and then in the client. Then it is done in the other order.
    func credentials() async throws {
        try await etcd.auth.addUser("root", password: "old")
        try await etcd.auth.grant(role: "root", to: "root")
        try await etcd.auth.enable()
        try await etcd.setCredentials(.user("root", password: "old"))
        let (watch, mirror) = (try await etcd.watch("k"), try await etcd.mirror(.key("k")))
        let changed = Task { try await mirror.updates.first { $0["k"] != nil }?["k"]?.value }
        try await etcd.withLock("lock") { lock in
            try await etcd.auth.changePassword(of: "root", to: "new")
            same(await failure { try await etcd.put("k", "v") }.reason, .authenticationFailed)
            // The mirror's checks are refused.
            try await until { mirror.age > .milliseconds(1500) }
            try await etcd.setCredentials(.user("root", password: "new"))
            try await lock.proclaim("still here")
            try await etcd.put("k", "v")
        }
        same(try await etcd.leases(), [])
        same(try await changed.value, "v")
        same(try await watch.events.first { _ in true }?.current?.value, "v")

        var early: EtcdClient.Configuration = configuration
        early.credentials = .user("root", password: "new")
        try await withEtcdClient(early) { client in
            try await client.setCredentials(.user("root", password: "newer"))
            try await client.withLock("lock") { lock in
                try await client.auth.changePassword(of: "root", to: "newer")
                try await lock.proclaim("still here")
            }
        }
        same(await failure { try await etcd.setCredentials(.token("")) }.code, .invalidArgument)
    }

    /// The member's certificate is also for the name etcd.test.
    func tlsTexts() async throws {
        let files = configuration.tls!
        let texts = try [files.authoritiesFile, files.certificateFile, files.keyFile].map { try String(contentsOfFile: $0!, encoding: .utf8) }
        var tls = EtcdClient.TLS.pem(authorities: texts[0], certificate: texts[1], key: texts[2], serverName: "etcd.test")
        try await EtcdClient(endpoints: endpoints, tls: tls).with(timeout: .seconds(60)).withLock("lock") { _ in }
        var shown = ""
        dump(tls, to: &shown)
        check(!shown.contains("PRIVATE"), shown)
        tls.serverName = "other.test"
        let wrong = await failure { try await EtcdClient(endpoints: endpoints, tls: tls).with(timeout: .seconds(3)).get("k") }
        check(wrong.message.contains("other.test"), "\(wrong)")
        let damaged = await failure { try EtcdClient(endpoints: endpoints, tls: .pem(authorities: "nonsense")) }
        check(damaged.message.contains("the text of the authorities"), "\(damaged)")
    }
}

extension Scenario {
    private func cancelledTasks() async throws {
        for task in try await cancelledCalls(of: etcd) { await expectCancellation { try await task.value } }
    }

    private func cancelledCalls(of etcd: EtcdClient) async throws -> [Task<Void, any Error>] {
        let abstract: any EtcdClientProtocol = etcd
        let watch: Watch = try await etcd.watch("quiet")
        let calls: [@Sendable () async throws -> Void] = [
            { _ = try await abstract.get("k") }, { try await abstract.put("k", "1") }, { try await etcd.withLock("lock") { _ in } },
            { try await etcd.withLease { _ in } }, { try await etcd.forEachPage(of: .all) { _ in } },
            { try await etcd.maintenance.snapshot { _ in } }, { for try await _ in watch {} },
            { try await etcd.atomically { _ = try await $0.get("k") } }, { try await etcd.withRegistration(of: "s", at: "a:1") {} },
        ]
        return calls.map { call in
            Task {
                withUnsafeCurrentTask { $0?.cancel() }
                try await call()
            }
        }
    }

    /// The conflicts outlast the default timeout.
    private func limitsOfAtomically() async throws {
        let plain: EtcdClient.Configuration = EtcdClient.Configuration(endpoints: endpoints)
        let end: ContinuousClock.Instant = .now + plain.timeout + .seconds(1)
        @Sendable func update(_ keys: inout AtomicUpdate, isDisturbed: Bool) async throws {
            _ = try await keys.get("contended")
            if isDisturbed { try await etcd.put("contended", "theirs") }
            keys.put("contended", "ours")
        }
        try await withEtcdClient(plain) { client in
            async let unlimited: Void = client.with(timeout: plain.timeout).atomically(giveUpAfter: nil) {
                try await update(&$0, isDisturbed: .now < end)
            }
            try await client.atomically { try await update(&$0, isDisturbed: .now < end) }
            try await unlimited
        }
        let starved: EtcdError = await failure { try await etcd.atomically(giveUpAfter: .zero) { try await update(&$0, isDisturbed: true) } }
        check(starved.code == .deadlineExceeded && starved.message.contains("each of 1 attempts"), "\(starved)")
    }
}
