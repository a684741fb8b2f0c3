import Etcd
import Foundation

#if canImport(SystemPackage)
    import SystemPackage
#endif

extension Scenario {
    func settings() async throws {
        let mistakes: [(String, (inout EtcdClient.Configuration) -> Void)] = [
            ("no endpoint", { $0.endpoints = [] }), ("\"localhost\"", { $0.endpoints = ["localhost"] }), ("a:1,b:2", { $0.endpoints = ["a:1,b:2"] }),
            ("timeout", { $0.timeout = .zero }), ("metadata", { $0.metadata = ["a b": "c"] }),
            ("password", { $0.credentials = .user("u", password: "") }),
            ("/none.pem", { $0.tls = .init(authoritiesFile: "/none.pem") }), ("https://", { ($0.endpoints, $0.tls) = (["http://a:1"], .init()) }),
        ]
        for (text, change) in mistakes {
            var configuration = configuration
            change(&configuration)
            let error = await failure { try EtcdClient(configuration) }
            check(error.code == .invalidArgument && error.message.contains(text), "\(text): \(error)")
        }
        var shown = ""
        dump(EtcdClient.Configuration(endpoints: [], credentials: .user("name", password: "hidden")), to: &shown)
        check(shown.contains("name") && !shown.contains("hidden"), shown)
        try await etcd.with(timeout: .seconds(Int64.max)).put("k", "v")
        same(await failure { try await etcd.with(timeout: .seconds(-1)).put("k", "v") }.outcome, .notDone)
    }

    func reach() async throws {
        do { try await etcd.put("reached", "1") } catch { return say("error: \(error)") }
        if await ask("reached") == "again" { try await etcd.put("reached", "2") }
    }

    /// The test freezes one of three members. The clients begin at different ones, and half of them are idle then. Prints the longest wait.
    func frozenMember() async throws {
        let clients = try (0..<6).map { try EtcdClient(endpoints: endpoints[($0 % 3)...] + endpoints[..<($0 % 3)]).with(timeout: .seconds(60)) }
        var followers: [(Watch, KeyMirror)] = []
        for client in clients.prefix(3) { followers.append((try await client.watch("k"), try await client.mirror(.key("k")))) }
        for client in clients { for _ in 0..<30 { try await client.put("other", "v") } }
        let healthy = try EtcdClient(endpoints: [await ask("freeze")])
        let began = ContinuousClock.now
        let revision = try await healthy.put("k", "v").revision
        try await withThrowingDiscardingTaskGroup { group in
            for (watch, mirror) in followers {
                group.addTask { same(try await watch.events.first { _ in true }?.revision, revision) }
                group.addTask { _ = try await mirror.snapshot(atLeast: revision) }
            }
            for client in clients.prefix(3) { group.addTask { for _ in 0..<6 { same(try await client.get("k")?.value, "v") } } }
        }
        say("\(began.duration(to: .now) / .seconds(1))")
        try await until { began.duration(to: .now) > .seconds(2) }
        for client in clients { for _ in 0..<6 { try await client.put("other", "v") } }
    }

    /// The test's relay loses the response to a request with the text "trap".
    func outcomes() async throws {
        try await etcd.put("k", "0")
        await ask("connected")
        let hasty = etcd.with(timeout: .milliseconds(500))
        let write = Task { try await etcd.put("trap", "1") }
        await ask("wait for the write")
        write.cancel()
        let cancelled = await failure { try await write.value }
        check(cancelled.code == .cancelled && cancelled.outcome == .unknown, "\(cancelled)")
        let (late, read) = (await failure { try await hasty.put("k", "1") }, await failure { try await hasty.get("k") })
        check(late.isTransient && late.outcome == .unknown && read.isTransient && read.outcome == .notDone, "\(late), \(read)")

        let broken = Task { try await etcd.put("once", "1") }
        await ask("break after the write")
        same(await failure { try await broken.value }.outcome, .unknown)
        for error in [
            await failure { try await hasty.put("k", "2") }, await failure { try await hasty.watch("k") },
            await failure { try await hasty.mirror(.all) },
            await failure { try await hasty.withLock("k") { _ in } }, await failure { try await hasty.maintenance.snapshot { _ in } },
        ] {
            check(error.isTransient && error.outcome == .notDone, "\(error)")
        }
        await ask("listen")
        same(try await etcd.get("once")?.version, 1)

        await ask("lose the quorum")
        let leaderless = await failure { try await hasty.put("k", "3") }
        check(leaderless.isTransient, "\(leaderless)")
        same(try await etcd.get("once", .init(serializable: true))?.value, "1")
    }

    /// Cancels calls of every kind, before, during and after their way to the server.
    func cancellation() async throws {
        try await etcd.put("k", "v")
        // Leases have a connection of their own.
        try await etcd.withLease { _ in }
        let descriptors = try await openDescriptors()
        let calls: [@Sendable () async throws -> Void] = [
            { _ = try await etcd.get("k") }, { try await etcd.put("p", "v") }, { for try await _ in try await etcd.watch("w") {} },
            { for try await _ in try await etcd.mirror(.prefix("m")).updates {} },
            { try await etcd.maintenance.snapshot { _ in try await forever() } },
            { try await etcd.withLease(timeToLive: .seconds(3600)) { _ in try await forever() } },
            { try await etcd.withLock("lock", timeToLive: .seconds(3600)) { _ in try await forever() } },
            { try await etcd.withRegistration(of: "s", at: "a:1", timeToLive: .seconds(3600)) { try await forever() } },
            {
                let lease = try await etcd.grantLease(timeToLive: .seconds(3600))
                try await Task { try await etcd.revokeLease(lease.id) }.value
            },
        ]
        var dice = Dice()
        for round in 0..<100 {
            // Snapshots cost a server much.
            let chosen = (0..<100).map { calls[$0 % calls.count == 4 && $0 > 4 ? 2 : $0 % calls.count] }
            let tasks = chosen.map { call in Task { try await call() } }
            for task in tasks.shuffled(using: &dice) {
                if Int.random(in: 0..<100, using: &dice) < round % 20 { _ = try await etcd.get("k") }
                task.cancel()
            }
            for task in tasks {
                guard case .failure(let error) = await task.result else { continue }
                check(error is CancellationError || (error as? EtcdError)?.code == .cancelled, "\(error)")
            }
        }
        try await until { try await etcd.leases().isEmpty }
        await ask("no stream is left at the server")
        same(try await openDescriptors(), descriptors)
    }

    func closing() async throws {
        try await etcd.put("k", "v")
        let descriptors = try await openDescriptors()
        for _ in 0..<3 {
            let client = try EtcdClient(configuration)
            let (watch, mirror, holding) = (try await client.watch("w"), try await client.mirror(.all), Handover<Void>())
            let (service, registered) = (Task { await client.run() }, Handover<Void>())
            let tasks = [
                Task { for try await _ in watch {} }, Task { _ = try await mirror.snapshot(atLeast: 1_000_000) },
                Task {
                    try await client.withLock("lock", timeToLive: .seconds(3600)) { _ in
                        holding.give(())
                        try await forever()
                    }
                },
                Task {
                    try await client.withRegistration(of: "service", at: "a:1", timeToLive: .seconds(3600)) {
                        registered.give(())
                        try await forever()
                    }
                },
            ]
            await holding.take()
            await registered.take()
            service.cancel()
            await service.value
            same(try await etcd.leases(), [])
            for task in tasks { same(await failure { try await task.value }.reason, .closed) }
            same(await failure { try await client.get("k") }.reason, .closed)
            same(await failure { try await watch.first { _ in true } }.reason, .closed)
            await client.close()
        }
        let closer = try EtcdClient(configuration)
        same(await failure { try await closer.withLock("lock", timeToLive: .seconds(3600)) { _ in await closer.close() } }.reason, .closed)
        same(try await etcd.leases(), [])
        for _ in 0..<50 { _ = try await EtcdClient(configuration).watch("w") }
        for _ in 0..<20 {
            // A watch begins with a login, which is under way when the client is closed.
            let client = try EtcdClient(endpoints: .init(endpoints), credentials: .user("u", password: "p"))
            let watching = Task { try await client.watch("w") }
            await Task.yield()
            await client.close()
            _ = await watching.result
        }
        try await until { try await openDescriptors() == descriptors }
    }

    /// For the benchmark: reads or writes one key from many tasks, and prints the processor time for a call in microseconds.
    func load() async throws {
        let (writes, tasks, calls) = (CommandLine.arguments[3] == "put", Int(CommandLine.arguments[4])!, Int(CommandLine.arguments[5])!)
        let value = String(repeating: "v", count: 256)
        try await etcd.put("key", value)
        let start = clock()
        try await withThrowingDiscardingTaskGroup { group in
            for _ in 0..<tasks {
                group.addTask { for _ in 0..<calls / tasks { if writes { try await etcd.put("key", value) } else { _ = try await etcd.get("key") } } }
            }
        }
        say("\(Double(clock() - start) / Double(calls / tasks * tasks))")
    }

    /// Sockets, and the descriptors of event loops. Swift's runtime opens timers and files of its own at any time.
    private func openDescriptors() async throws -> Int {
        // The runtime's own event loop begins with the first sleep.
        try await Task.sleep(for: .milliseconds(1))
        #if canImport(SystemPackage)
            let folder = FilePath("/proc/self/fd").string
        #else
            let folder = "/proc/self/fd"
        #endif
        return try FileManager.default.contentsOfDirectory(atPath: folder).count { name in
            let target = (try? FileManager.default.destinationOfSymbolicLink(atPath: "\(folder)/\(name)")) ?? ""
            return target.hasPrefix("socket:") || target.hasPrefix("anon_inode:[event")
        }
    }
}
