import EtcdBase
import EtcdSystem
import Testing

/// A running loop belongs to the thread that has its turn.
@Suite struct LoopOwnerTests {
    /// Calls `body` in each turn of its loop.
    private final class Turns: TurnHandler, @unchecked Sendable {
        let loop: EventLoop
        var body: (Turns) -> Void = { _ in }

        init() throws {
            loop = try EventLoop()
            loop.addTurnHandler(self, phase: .receive)
        }

        func turn(now: Instant) { body(self) }
    }

    @Test func `another thread that uses a loop during its turn ends the process`() async {
        await #expect(processExitsWith: .failure) {
            let turns = try Turns()
            turns.body = { turns in try? Thread.start(name: "stranger") { turns.loop.stop() }.join() }
            turns.loop.turn(until: Clock.now)
        }
    }

    @Test func `any thread may set a loop up, and use it after it has run`() throws {
        let turns = try Turns()
        turns.body = { $0.loop.stop() }
        turns.loop.waker.wake()
        try Thread.start(name: "owner") { turns.loop.run() }.join()
        turns.loop.assertOwner()
        #expect(turns.loop.isStopping)
    }

    @Test func `a loop that keeps its turns is only woken by those who would help`() throws {
        let turns = try Turns()
        turns.loop.keepTurns()
        #expect(turns.loop.waker.helper == nil)
        let mailbox = Mailbox<Int>(waker: turns.loop.waker)
        let threads = Mailbox<UInt>(waker: Waker())
        turns.body = { turns in
            threads.add(Thread.currentID)
            if mailbox.hasItems { turns.loop.stop() }
        }
        let owner = try Thread.start(name: "owner") { turns.loop.run() }
        mailbox.add(1)
        mailbox.waker.help()
        owner.join()
        #expect(!threads.isEmpty && !threads.contains { $0 == Thread.currentID })
    }
}
