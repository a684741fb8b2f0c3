import DataFiles
import EtcdBase
import EtcdHTTP
import EtcdSystem
import Storage
import TestSupport
import Testing

@testable import Member

/// Each test plants a call from the wrong thread in a child process, and expects the assertion of that entry point to stop the process.
@Suite struct OwnershipTests {
    /// Calls `body` on a second thread while the first thread has the turn of a client loop.
    private final class Intruder: TurnHandler, @unchecked Sendable {
        private let client: ClientLoop
        private let body: (ClientLoop) -> Void

        init(_ body: @escaping (ClientLoop) -> Void) throws {
            self.body = body
            client = ClientLoop(
                index: 0, audience: .clients, loop: try EventLoop(), limits: HTTPLimits(), group: ServerGroup(), replica: ReplicaInbox(),
                shared: SharedStatus(), metrics: MemberMetrics(), logger: .silent, routes: { _ in [] }, onDrained: {})
        }

        func run() {
            client.loop.addTurnHandler(self, phase: .flush)
            client.loop.turn(until: Clock.now)
        }

        func turn(now: Instant) { try? Thread.start(name: "intruder") { self.body(self.client) }.join() }
    }

    /// A log driver that belongs to the thread that creates it.
    private final class Log: @unchecked Sendable {
        let inbox = LogInbox()
        var driver: LogDriver
        var receivers: [Waker] = []

        /// The directory is removed on return, because a process that crashes cannot remove it. An empty turn reads no file.
        init() throws {
            let directory = try TemporaryDirectory()
            defer { withExtendedLifetime(directory) {} }
            let path = directory.path + "/wal"
            let wal = try WALWriter.create(path, metadata: WALMetadata(memberID: MemberID(1), clusterID: ClusterID(1)), unsafeNoSync: true)
            driver = LogDriver(
                wal: wal, walDirectory: path, snapshots: SnapFiles(directory.path), segmentsKept: 1, snapshotsKept: 1, inbox: inbox.inbox,
                replica: ReplicaInbox(log: inbox), peers: Mailbox(waker: Waker()), logger: .silent, metrics: MemberMetrics(),
                space: SpaceGuard(path), lookInterval: .seconds(1))
        }
    }

    private func expectAssertion(in file: String, _ result: ExitTest.Result?) {
        let output = String(decoding: result?.standardErrorContent ?? [], as: UTF8.self)
        let failure = output.split(separator: "\n").first { $0.contains("Assertion failed") }
        #expect(failure?.contains(file) == true, "\(output)")
    }

    @Test func `another thread cannot take the turn of a client loop`() async {
        let result = await #expect(processExitsWith: .failure, observing: [\.standardErrorContent]) {
            try Intruder { $0.turn(now: Clock.now) }.run()
        }
        expectAssertion(in: "ClientLoop.swift", result)
    }

    @Test func `another thread cannot send the batch of a client loop`() async {
        let result = await #expect(processExitsWith: .failure, observing: [\.standardErrorContent]) {
            try Intruder { $0.link.send() }.run()
        }
        expectAssertion(in: "ReplicaLink.swift", result)
    }

    @Test func `another thread cannot take a long turn of the log`() async {
        let result = await #expect(processExitsWith: .failure, observing: [\.standardErrorContent]) {
            let log = try Log()
            try Thread.start(name: "intruder") { _ = log.driver.turn(log.inbox.inbox, &log.receivers) }.join()
        }
        expectAssertion(in: "LogDriver.swift", result)
    }

    @Test func `a thread without the lock cannot take a shared turn of the log`() async {
        let result = await #expect(processExitsWith: .failure, observing: [\.standardErrorContent]) {
            let log = try Log()
            _ = log.driver.shortTurn(log.inbox, &log.receivers)
        }
        expectAssertion(in: "LogDriver.swift", result)
    }
}
