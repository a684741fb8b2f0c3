import CEtcdSystem
import EtcdBase
import EtcdSystem
import Synchronization
import Testing

/// Threads that post to a loop and take its turns while it waits.
@Suite struct HelpedTurnTests {
    /// What the sending thread and the receiver know of each other.
    private final class Sender: Sendable {
        let thread = Atomic<UInt>(0)
        let hasTakenTurn = Atomic(false)
    }

    private final class Receiver: TurnHandler, TimerHandler {
        let mailbox: Mailbox<Int>
        let sender = Sender()
        private let loop: EventLoop
        private var isInTurn = false
        var received: [Int] = []
        var timerWanted: Instant?
        var hasFired = false

        init(_ loop: EventLoop) {
            self.loop = loop
            mailbox = Mailbox(waker: loop.waker)
            loop.addTurnHandler(self, phase: .receive)
        }

        func turn(now: Instant) {
            if isInTurn { Issue.record("two threads are in one loop") }
            isInTurn = true
            mailbox.drain(into: &received)
            if let wanted = timerWanted.take() { _ = loop.schedule(wanted, self) }
            if UInt(pthread_self()) == sender.thread.load(ordering: .relaxed) { sender.hasTakenTurn.store(true, ordering: .relaxed) }
            isInTurn = false
        }

        func timerFired(_ tag: UInt64, now: Instant) { hasFired = true }
    }

    @Test func `each post is received once and in order, by one thread at a time, which may be the sender's`() throws {
        let loop = try EventLoop()
        let receiver = Receiver(loop)
        let (mailbox, sender) = (receiver.mailbox, receiver.sender)
        let limit = Clock.now + .seconds(60)
        let thread = try Thread.start(name: "sender") {
            sender.thread.store(UInt(pthread_self()), ordering: .relaxed)
            var number = 0
            while number < 20_000 || !sender.hasTakenTurn.load(ordering: .relaxed), Clock.now < limit {
                mailbox.add(number)
                mailbox.waker.help()
                number += 1
            }
            mailbox.post(-1)
        }
        while receiver.received.last != -1, Clock.now < limit { loop.turn(until: limit) }
        thread.join()
        #expect(Array(receiver.received.dropLast()) == Array(0..<receiver.received.count - 1))
        let hasTakenTurn = sender.hasTakenTurn.load(ordering: .relaxed)
        #expect(hasTakenTurn)
    }

    @Test func `a timer that another thread's turn sets fires in time, though the loop wanted to wait for longer`() throws {
        let loop = try EventLoop()
        let receiver = Receiver(loop)
        receiver.timerWanted = Clock.now + .milliseconds(50)
        let (waker, sender) = (loop.waker, receiver.sender)
        let limit = Clock.now + .seconds(60)
        let thread = try Thread.start(name: "sender") {
            sender.thread.store(UInt(pthread_self()), ordering: .relaxed)
            waker.help()
        }
        while !receiver.hasFired, Clock.now < limit { loop.turn(until: limit) }
        thread.join()
        #expect(receiver.hasFired)
        #expect(Clock.now < limit)
    }

    /// Holds the loop's thread up until another thread has seen to what was posted meanwhile.
    private final class SlowWork: SpareTimeWork {
        let isDone = Atomic(false)
        private let mayEnd: @Sendable () -> Bool
        init(until mayEnd: @escaping @Sendable () -> Bool) { self.mayEnd = mayEnd }

        func work() -> [Waker] {
            let limit = Clock.now + .seconds(60)
            while !mayEnd(), Clock.now < limit { Waker().park(until: Clock.now + .milliseconds(1)) }
            isDone.store(mayEnd(), ordering: .relaxed)
            return []
        }
    }

    /// Reads what comes through a pipe.
    private final class Reader: EventHandler, Sendable {
        let pipe: (input: Int32, output: Int32)
        let count = Atomic(0)

        init() throws {
            var ends: [Int32] = [0, 0]
            try #require(unsafe CEtcdSystem.pipe(&ends) == 0)
            pipe = (ends[0], ends[1])
        }

        func write() { unsafe _ = CEtcdSystem.write(pipe.output, [UInt8(1)], 1) }

        func ready(_ readiness: Readiness) {
            var byte: UInt8 = 0
            if unsafe read(pipe.input, &byte, 1) == 1 { count.add(1, ordering: .relaxed) }
        }
    }

    @Test func `a stand-in serves the descriptors of a loop whose thread is held up, and the loop then leaves such work to others`() throws {
        let loop = try EventLoop()
        let reader = try Reader()
        let registration = try loop.register(reader.pipe.input, .readable, reader)
        let work = SlowWork { reader.count.load(ordering: .relaxed) > 0 }
        #expect(loop.leave(work))
        let standIn = EventLoop.StandIn(for: loop)
        let limit = Clock.now + .seconds(60)
        let thread = try Thread.start(name: "stand-in") {
            reader.write()
            while !work.isDone.load(ordering: .relaxed), Clock.now < limit { standIn.takeTurn() }
        }
        loop.turn(until: Clock.now)
        thread.join()
        let isDone = work.isDone.load(ordering: .relaxed)
        #expect(isDone)

        // Nothing came during this work, so that the loop takes more.
        let short = SlowWork { true }
        #expect(loop.leave(short))
        loop.turn(until: Clock.now)
        #expect(loop.leave(short))
        reader.write()
        loop.turn(until: Clock.now)
        #expect(!loop.leave(short), "somebody had to wait for this loop")

        // Unless that did no harm. The refusals have to run out first.
        while !loop.leave(short) {}
        reader.write()
        loop.turn(until: Clock.now)
        loop.forgiveWork()
        #expect(loop.leave(short))
        loop.turn(until: Clock.now)
        loop.unregister(registration, reader.pipe.input)
        close(reader.pipe.input)
        close(reader.pipe.output)
    }

    /// Leaves work to its loop and ends it, in the same turn.
    private final class Leaver: TurnHandler {
        let loop: EventLoop
        let work = SlowWork { true }
        init(_ loop: EventLoop) { self.loop = loop }

        func turn(now: Instant) {
            #expect(loop.leave(work))
            loop.stop()
        }
    }

    @Test func `a loop does the work that was left to it before it ends`() throws {
        let leaver = Leaver(try EventLoop())
        leaver.loop.addTurnHandler(leaver, phase: .receive)
        leaver.loop.waker.help()
        leaver.loop.run()
        let isDone = leaver.work.isDone.load(ordering: .relaxed)
        #expect(isDone)
    }
}
