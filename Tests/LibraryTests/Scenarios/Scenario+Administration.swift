import Etcd
import Foundation

extension Scenario {
    func administration() async throws {
        let members = try await etcd.cluster.members()
        same(members.count, 3)
        let revision = try await etcd.put("k", [UInt8](repeating: 1, count: 1_000_000)).revision
        var (statuses, hashes) = ([MemberStatus](), Set<KeyHash>())
        for endpoint in endpoints {
            try await until { try await etcd.maintenance.status(of: endpoint).revision == revision }
            try await etcd.maintenance.defragment(endpoint)
            statuses.append(try await etcd.maintenance.status(of: endpoint))
            hashes.insert(try await etcd.maintenance.keyHash(of: endpoint, at: revision))
        }
        check(Set(statuses.map(\.member)) == Set(members.map(\.id)) && hashes.count == 1, "\(statuses) \(hashes)")
        check(try await etcd.maintenance.databaseHash(of: endpoints[0]) != 0)

        let leader = statuses.firstIndex { $0.member == $0.leader }!
        let successor = statuses[(leader + 1) % 3].member
        try await etcd.maintenance.moveLeader(to: successor, through: endpoints[leader])
        same(try await etcd.maintenance.status(of: endpoints[leader]).leader, successor)

        let alarm = Alarm(.noSpace, member: successor)
        try await etcd.maintenance.raise(alarm)
        same(try await etcd.maintenance.alarms(), [alarm])
        same(await failure { try await etcd.put("k", "v") }.reason, .noSpace)
        try await etcd.maintenance.disarm(alarm)
        same(await failure { try await etcd.maintenance.downgrade(.validate("1.0")) }.code, .invalidArgument)

        var file = Data()
        try await etcd.maintenance.snapshot(of: endpoints[0]) { piece in
            await Task.yield()
            file += piece
        }
        try file.write(to: URL(filePath: await ask("where does the snapshot go")))

        let url = await ask("which peer URL")
        // A cluster takes no member in its first seconds.
        try await until { (try? await etcd.cluster.addMember(peerURLs: [url], learner: true)) != nil }
        let learner = try await etcd.cluster.members().first { $0.isLearner }!
        same(await failure { try await etcd.cluster.promoteMember(learner.id) }.outcome, .notDone)
        try await etcd.cluster.removeMember(learner.id)
        try await etcd.cluster.updateMember(members[0].id, peerURLs: members[0].peerURLs + [url])
        try await until { try await etcd.cluster.members().first { $0.id == members[0].id }?.peerURLs.contains(url) == true }
    }

    func users() async throws {
        try await etcd.auth.addUser("root", password: "root")
        try await etcd.auth.grant(role: "root", to: "root")
        try await etcd.auth.enable()
        let root = try client(.user("root", password: "root"))
        check(try await root.auth.isEnabled())
        let permission = KeyPermission(.readWrite, .prefix("app/"))
        try await root.auth.addRole("app")
        try await root.auth.grant(permission, to: "app")
        try await root.auth.addUser("app", password: "old")
        try await root.auth.changePassword(of: "app", to: "app")
        try await root.auth.grant(role: "app", to: "app")
        same(try await root.auth.users(), ["app", "root"])
        same(try await root.auth.roles(), ["app"])
        same(try await root.auth.roles(of: "app"), ["app"])
        same(try await root.auth.permissions(of: "app"), [permission])
        try await client(.user("root", password: "root")).maintenance.snapshot { check(!$0.isEmpty) }

        let app = try client(.user("app", password: "app"))
        try await app.namespaced("app/").withLock("lock") { _ in }
        same(try await app.mirror(.prefix("app/")).snapshot.count, 0)
        try await client(.token(root.auth.token(user: "app", password: "app"))).put("app/k", "v")
        for error in [
            await failure { try await app.put("k", "v") }, await failure { try await app.watch("k") }, await failure { try await app.mirror(.all) },
        ] {
            check(error.code == .permissionDenied && error.outcome == .notDone, "\(error)")
        }
        let stranger = try client(.user("app", password: "old"))
        same(await failure { try await stranger.get("app/k") }.reason, .authenticationFailed)
        same(await failure { try await stranger.watch("app/k") }.reason, .authenticationFailed)

        // A user who cannot watch its key keeps its registration.
        try await root.auth.grant(KeyPermission(.write, .prefix("service/")), to: "app")
        try await app.withRegistration(of: "service", at: "a:1", timeToLive: .seconds(600)) {
            let registered = try await root.get("service/a:1")
            let clock = try await root.grantLease(timeToLive: .seconds(2)).id
            try await until { try await root.leaseStatus(clock) == nil }
            check(try await root.get("service/a:1") == registered && registered != nil)
        }

        let mirror = try await app.mirror(.prefix("app/"))
        try await root.auth.revokePermission(for: .prefix("app/"), from: "app")
        same(await failure { try await mirror.snapshot(atLeast: 1_000_000) }.code, .permissionDenied)
        same(await failure { try await app.get("app/k") }.code, .permissionDenied)
        try await root.auth.revoke(role: "app", from: "app")
        try await root.auth.deleteRole("app")
        try await root.auth.deleteUser("app")
        try await root.auth.disable()
        check(try await !etcd.auth.isEnabled())
    }

    /// The test lets the tokens expire, and then breaks all connections.
    func tokens() async throws {
        let (watch, mirror) = (try await etcd.watch("k"), try await etcd.mirror(.all, checkEvery: .seconds(600)))
        try await etcd.withLock("lock", timeToLive: .seconds(30)) { lock in
            for value in ["1", "2"] {
                await ask("put \(value)")
                same(try await watch.events.first { _ in true }?.current?.value.string, value)
                _ = try await mirror.updates.first { $0["k"]?.value.string == value }
                check(try await etcd.transaction(if: [.holds(lock)], then: []).succeeded)
            }
        }
    }

    private func client(_ credentials: EtcdClient.Credentials) throws -> EtcdClient {
        var configuration = configuration
        configuration.credentials = credentials
        return try EtcdClient(configuration)
    }
}
