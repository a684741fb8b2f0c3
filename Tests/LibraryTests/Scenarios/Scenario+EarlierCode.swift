import Etcd
import Foundation

/// An application's own way to store a collection of bytes.
private struct Reversed: Collection, ByteStringConvertible {
    let startIndex: Int = 0, endIndex: Int = 2
    func index(after index: Int) -> Int { index + 1 }
    subscript(index: Int) -> UInt8 { UInt8(index) }
    var byteString: ByteString { ByteString(reversed()) }
}

/// Code as it was written for the first release. It has to compile, and to mean the same.
extension Scenario {
    func earlierCode() async throws {
        _ = try EtcdClient(endpoints: .init(endpoints))
        _ = try EtcdClient(endpoints: [endpoints[0]])
        _ = try EtcdClient(.init(endpoints: ["a:1"]))
        _ = try EtcdClient(endpoints: ["a:1"], tls: .init(), credentials: .user("u", password: "p"))
        _ = [EtcdClient.Configuration(endpoints: []), .init(endpoints: .srv(domain: "test")), .init(endpoints: .init(endpoints))]
        let _: (String?, String?, String?) -> EtcdClient.TLS = EtcdClient.TLS.init(authoritiesFile:certificateFile:keyFile:)

        same(try await typed(), [1, 0])
        do { try await etcd.put("", "v") } catch { check(error.outcome == .notDone && error.code == .invalidArgument) }

        let body: @Sendable (HeldLock) async throws -> Bool = { $0.isHeld }
        check(try await etcd.withLock("lock", body))
        check(try await etcd.withLeadership(of: "vote", as: [1] as [UInt8], timeToLive: .seconds(60), body))
        check(try await etcd.withLease { @Sendable lease in lease.rawValue != 0 })
        for try await keys in try await etcd.mirror(.all).updates.prefix(1) { same(keys.count, 1) }
    }

    private func typed() async throws(EtcdError) -> [UInt8]? {
        try await etcd.put("k", [1, 2] as [UInt8])
        try await etcd.put(ByteString("k"), ByteString("v"))
        try await etcd.transaction(if: [.value(of: "k", is: [1] as [UInt8])], then: [.put("k", ByteString("w")), .setValue(of: "k2", to: "x"[...])])
        try await etcd.put("k", Reversed())
        let _: (Int, Watch, ElectedLeader?) = (try await etcd.count(.all), try await etcd.watch("k"), try await etcd.leader(of: "vote"))
        var updates = try await etcd.mirror(.all).updates.makeAsyncIterator()
        return try await updates.next()?["k"]?.value.bytes
    }

    /// These switches have no default.
    private func cases(_ error: EtcdError, _ level: EtcdClient.LogLevel, _ event: WatchEvent, _ step: TransactionResult.StepResult) {
        switch (error.outcome, level, event.kind, step) {
        case (.notDone, _, _, _), (.unknown, .debug, _, _), (_, .info, _, _), (_, .warning, .put, _): break
        case (_, _, .delete, .get), (_, _, _, .put), (_, _, _, .delete), (_, _, _, .transaction): break
        }
        switch error.code {
        case .cancelled, .unknown, .invalidArgument, .deadlineExceeded, .notFound, .alreadyExists, .permissionDenied, .resourceExhausted: break
        case .failedPrecondition, .aborted, .outOfRange, .unimplemented, .internal, .unavailable, .dataLoss, .unauthenticated: break
        }
    }
}
