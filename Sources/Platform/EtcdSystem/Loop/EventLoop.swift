import CEtcdSystem
import EtcdBase
import Synchronization

/// What a descriptor is ready for, or what is wanted of it.
package struct Readiness: OptionSet, Sendable {
    package let rawValue: UInt32
    package init(rawValue: UInt32) { self.rawValue = rawValue }
    package static let readable = Readiness(rawValue: EPOLLIN.rawValue)
    package static let writable = Readiness(rawValue: EPOLLOUT.rawValue)
    /// The other side is gone, or the descriptor failed. Always reported, wanted or not.
    package static let closed = Readiness(rawValue: EPOLLHUP.rawValue | EPOLLERR.rawValue)
    /// Of several loops that wait for one listener, wake only some.
    package static let exclusive = Readiness(rawValue: EPOLLEXCLUSIVE.rawValue)
}

/// Is called when a descriptor is ready, on the loop's thread. Level-triggered: called in every turn until the descriptor has been
/// read or written as far as it goes.
package protocol EventHandler: AnyObject {
    func ready(_ readiness: Readiness)
}

/// Called once in every turn of the loop.
package protocol TurnHandler: AnyObject {
    func turn(now: Instant)
}

/// The order of work within a turn, after descriptors and timers: hand over what was read, take what other threads posted,
/// write what is to be sent. Mailboxes are drained in the last two: a thread that posts before them does not make the loop turn again.
/// Whoever drains a mailbox between turns has to look after each.
package enum TurnPhase: Int, CaseIterable, Sendable { case handOver, receive, flush }

/// Work that the thread of a loop can do after a turn, before it waits.
package protocol SpareTimeWork: AnyObject, Sendable {
    /// Returns the threads that have got something, in the order in which they are to go on.
    func work() -> [Waker]
}

/// One thread's wait for descriptors, timers and wake-ups. Everything registered belongs to the thread that calls `run`.
///
/// While that thread waits, or does work that was left to it, its loop is lent: another thread that has posted something to the loop may call the
/// turn handlers (`Waker.help`), which takes less time than waking the loop's thread. So "the loop's thread" is the one that has its turn.
@safe
package final class EventLoop {
    /// Names a registered descriptor. Its events stop with `unregister`, also those already fetched from the kernel.
    package struct Registration: Hashable, Sendable {
        let index: Int32
        let generation: UInt32
        package static let none = Registration(index: -1, generation: 0)
    }

    private struct Source {
        var handler: (any EventHandler)?
        var generation: UInt32 = 0
        var nextFree: Int32 = -1
        /// Is in `calledAgain`.
        var isCalledAgain = false
    }

    /// Wakes this loop from any thread; mailboxes of this loop are made with it.
    package let waker = Waker(pollable: true)
    /// The instant at which the present turn began.
    package var now: Instant { unsafe uncheckedNow }
    // Nothing is called during an access to what has `unchecked` in its name, so that two never overlap. Checking that takes longer than the access.
    @exclusivity(unchecked) private var uncheckedNow: Instant
    package private(set) var isStopping = false

    /// What the loop's thread does.
    private enum Phase { case turn, work, wait }

    /// Except in a turn of the loop's own thread, the loop belongs to the thread that holds this lock.
    private let phase = Mutex(Phase.turn)
    /// `Thread.currentID` of the thread that has the loop's turn, or one of the two below.
    private let owner = Atomic<UInt>(EventLoop.notRunning)
    /// Whoever sets the loop up may use it.
    private static var notRunning: UInt { 0 }
    /// It is lent, and no thread has taken a turn.
    private static var nobody: UInt { 1 }
    /// Whether the present turn is another thread's. Such a turn helps no further threads, so that none does the work of many.
    package private(set) var isHelped = false
    /// When the loop's thread stops waiting by itself.
    private var wakesAt = Instant.distantFuture
    private var leftWork: (any SpareTimeWork)?
    private var backoff = SpareTimeBackoff()
    private var busyPoll = BusyPoll()
    private var isEventExpected = false

    private let epoll: Int32
    private var sources: [Source] = []
    private var freeSource: Int32 = -1
    /// Sources that are readable though their descriptors are not.
    @exclusivity(unchecked) private var uncheckedCalledAgain: [Registration] = []
    private var calledAgain: [Registration] {
        @inline(__always) _read { yield unsafe uncheckedCalledAgain }
        @inline(__always) _modify { yield unsafe &uncheckedCalledAgain }
    }
    @exclusivity(unchecked) private var uncheckedTimers: TimerWheel
    private var timers: TimerWheel {
        @inline(__always) _read { yield unsafe uncheckedTimers }
        @inline(__always) _modify { yield unsafe &uncheckedTimers }
    }
    /// How long such work took as `hasTimeForLongWork` is about, in the turn that began at `longWorkAt`.
    private var longWork = Interval.zero
    private var longWorkAt: Instant?
    private static let longWorkMax = Interval.milliseconds(1)
    @exclusivity(unchecked) private var uncheckedTurnHandlers: [[any TurnHandler]] = [[], [], []]
    private var turnHandlers: [[any TurnHandler]] {
        @inline(__always) _read { yield unsafe uncheckedTurnHandlers }
        @inline(__always) _modify { yield unsafe &uncheckedTurnHandlers }
    }
    /// What the kernel has reported.
    private let events: UnsafeMutablePointer<epoll_event>
    private static let eventsMax = 256

    private static let wakeTag = UInt64.max

    package init() throws(SystemError) {
        epoll = epoll_create1(Int32(EPOLL_CLOEXEC))
        let now = Clock.now
        unsafe uncheckedNow = now
        unsafe uncheckedTimers = TimerWheel(origin: now)
        unsafe events = .allocate(capacity: Self.eventsMax)
        unsafe events.initialize(repeating: epoll_event(), count: Self.eventsMax)
        guard epoll >= 0 else { throw .last("epoll_create1") }
        guard waker.eventDescriptor >= 0 else { throw SystemError("eventfd", "", code: EMFILE) }
        var event = unsafe epoll_event()
        unsafe event.events = EPOLLIN.rawValue
        unsafe event.data.u64 = EventLoop.wakeTag
        guard unsafe epoll_ctl(epoll, EPOLL_CTL_ADD, waker.eventDescriptor, &event) == 0 else { throw .last("epoll_ctl") }
        waker.helper = { [unowned self] in helpedTurn() }
    }

    deinit {
        if epoll >= 0 { close(epoll) }
        unsafe events.deallocate()
    }

    // MARK: Whose turn it is

    /// Stops the process if the loop runs and the calling thread does not have its turn. For all that belongs to a loop.
    package func assertOwner() { precondition(isOwnedByThisThread, "a loop is used by a thread that does not have its turn") }

    /// Whether the calling thread may use the loop and all that belongs to it. Entry points `assert` it, which costs nothing in a release build.
    @inline(__always)
    package var isOwnedByThisThread: Bool {
        let owner: UInt = owner.load(ordering: .relaxed)
        return owner == Thread.currentID || owner == Self.notRunning
    }

    /// No other thread takes a turn of this loop. To be called before other threads know it.
    package func keepTurns() {
        assert(isOwnedByThisThread)
        waker.helper = nil
    }

    private func enter(_ next: Phase) {
        phase.withLock { phase in
            phase = next
            owner.store(next == .turn ? Thread.currentID : Self.nobody, ordering: .relaxed)
        }
    }

    /// `body` is a turn of the loop's own thread, or many.
    private func asOwner(_ body: () -> Void) {
        assertOwner()
        let before = owner.exchange(Thread.currentID, ordering: .relaxed)
        body()
        owner.store(before, ordering: .relaxed)
    }

    /// `body` is a turn of another thread, which holds the lock.
    private func asHelper(_ body: () -> Void) {
        precondition(owner.load(ordering: .relaxed) == Self.nobody, "a loop that is not lent is helped")
        owner.store(Thread.currentID, ordering: .relaxed)
        isHelped = true
        body()
        isHelped = false
        owner.store(Self.nobody, ordering: .relaxed)
    }

    // MARK: Descriptors

    package func register(_ descriptor: Int32, _ interest: Readiness, _ handler: any EventHandler) throws(SystemError) -> Registration {
        assertOwner()
        let index: Int32
        if freeSource >= 0 {
            index = freeSource
            freeSource = sources[Int(index)].nextFree
        } else {
            index = Int32(sources.count)
            sources.append(Source())
        }
        sources[Int(index)].handler = handler
        let registration = Registration(index: index, generation: sources[Int(index)].generation)
        guard control(EPOLL_CTL_ADD, descriptor, interest, registration) else {
            let error = SystemError.last("epoll_ctl")
            release(registration)
            throw error
        }
        return registration
    }

    package func modify(_ registration: Registration, _ descriptor: Int32, _ interest: Readiness) {
        precondition(isLive(registration))
        let done = control(EPOLL_CTL_MOD, descriptor, interest, registration)
        precondition(done, "a registered descriptor could not be changed")
    }

    /// Call before closing the descriptor.
    package func unregister(_ registration: Registration, _ descriptor: Int32) {
        guard isLive(registration) else { return }
        _ = control(EPOLL_CTL_DEL, descriptor, [], registration)
        release(registration)
    }

    /// Calls the handler in the next turn as if its descriptor were readable: for bytes that have left the socket and wait elsewhere.
    package func callAgain(_ registration: Registration) {
        guard isLive(registration), !sources[Int(registration.index)].isCalledAgain else { return }
        sources[Int(registration.index)].isCalledAgain = true
        calledAgain.append(registration)
    }

    private func isLive(_ registration: Registration) -> Bool {
        assertOwner()
        return registration.index >= 0 && sources[Int(registration.index)].generation == registration.generation
    }

    private func release(_ registration: Registration) {
        sources[Int(registration.index)].handler = nil
        sources[Int(registration.index)].isCalledAgain = false
        sources[Int(registration.index)].generation &+= 1
        sources[Int(registration.index)].nextFree = freeSource
        freeSource = registration.index
    }

    private func control(_ operation: Int32, _ descriptor: Int32, _ interest: Readiness, _ registration: Registration) -> Bool {
        var event = unsafe epoll_event()
        unsafe event.events = interest.rawValue
        unsafe event.data.u64 = UInt64(UInt32(bitPattern: registration.index)) << 32 | UInt64(registration.generation)
        return unsafe epoll_ctl(epoll, operation, descriptor, &event) == 0
    }

    /// Whether something may be done now that can take as long as hundreds of requests. False when such work has had its share of this turn, so that much of
    /// it cannot hold up everything else. What is left tries again when its descriptor is reported in the next turn.
    package var hasTimeForLongWork: Bool { longWorkAt != now || longWork < Self.longWorkMax }

    /// To be called after each piece of such work.
    package func didLongWork(_ time: Interval) {
        assert(isOwnedByThisThread)
        longWork = longWorkAt == now ? longWork + time : time
        longWorkAt = now
    }

    // MARK: Timers and turns

    /// Calls `handler` with `tag` once, at `deadline` or within a millisecond after it.
    package func schedule(_ deadline: Instant, _ handler: any TimerHandler, tag: UInt64 = 0) -> TimerID {
        assertOwner()
        return timers.schedule(deadline, handler, tag: tag)
    }

    package func cancel(_ timer: TimerID) {
        assertOwner()
        let handler = timers.cancel(timer)
        // Its end may cancel another timer.
        withExtendedLifetime(handler) {}
    }

    /// For a loop that has ended. A timer's handler may refer to the loop, which would never be released then.
    package func cancelAllTimers() { for timer in timers.scheduled { cancel(timer) } }

    package func addTurnHandler(_ handler: any TurnHandler, phase: TurnPhase) {
        assertOwner()
        turnHandlers[phase.rawValue].append(handler)
    }

    package func removeTurnHandler(_ handler: any TurnHandler) {
        assertOwner()
        for phase in turnHandlers.indices { turnHandlers[phase].removeAll { $0 === handler } }
    }

    /// Ends `run` after the present turn. From the loop's own thread.
    package func stop() {
        assertOwner()
        isStopping = true
    }

    package func run() {
        isStopping = false
        asOwner {
            while !isStopping { takeTurn(until: nil) }
            doLeftWork()
        }
    }

    /// Waits for something to happen, at most until `limit`, and deals with it.
    package func turn(until limit: Instant? = nil) { asOwner { takeTurn(until: limit) } }

    private func takeTurn(until limit: Instant?) {
        doLeftWork()
        deal(with: wait(until: limit))
    }

    /// Has the loop's thread do this after the present turn. False: it has to be done elsewhere, as others wait for this loop.
    package func leave(_ work: some SpareTimeWork) -> Bool {
        assertOwner()
        guard backoff.mayTry(), !isHelped else { return false }
        leftWork = work
        return true
    }

    /// What came during the work that was left last could wait as long: the loop takes such work again.
    package func forgiveWork() {
        assertOwner()
        backoff.forgive()
    }

    /// How long the loop looks for an expected event before it sleeps; zero: not at all. To be set before the loop runs.
    package var pollTime: Interval {
        get { busyPoll.time }
        set { busyPoll.time = newValue }
    }

    /// Little is going on, and somebody may answer what this turn sends at once: the wait after it begins with a poll, if that has paid off lately.
    package func expectEvent() {
        assertOwner()
        if !isHelped { isEventExpected = true }
    }

    private func doLeftWork() {
        guard let work = leftWork.take() else { return }
        enter(.work)
        let receivers = work.work()
        // What came meanwhile is not from the client that waits for this work. `events` may be in use by a stand-in.
        var event = unsafe epoll_event()
        let keptOthersWaiting = unsafe epoll_wait(epoll, &event, 1, 0) > 0
        for receiver in receivers { receiver.help() }
        enter(.turn)
        backoff.tried(keptOthersWaiting: keptOthersWaiting)
    }

    private func wait(until limit: Instant?) -> Int {
        wakesAt = calledAgain.isEmpty ? min(timers.nextDeadline ?? .distantFuture, limit ?? .distantFuture) : now
        var timeout: Int32 = -1
        if wakesAt != .distantFuture {
            let rest = (wakesAt - Clock.now).nanoseconds
            timeout = rest <= 0 ? 0 : Int32(clamping: (rest + 999_999) / 1_000_000)
        }
        let sleeps = timeout != 0 && waker.beginSleep()
        let isExpected = isEventExpected
        isEventExpected = false
        if sleeps { enter(.wait) }
        let ready = sleeps && isExpected ? pollBeforeSleeping(timeout: timeout) : poll(timeout: sleeps ? timeout : 0)
        waker.endSleep()
        if sleeps { enter(.turn) }
        return ready
    }

    /// The loop is lent meanwhile, as in any wait.
    private func pollBeforeSleeping(timeout: Int32) -> Int {
        let start = Clock.now
        var ready = 0
        if let end = busyPoll.end(now: start) {
            repeat {
                sched_yield()
                ready = poll(timeout: 0)
            } while ready == 0 && Clock.now < end
            busyPoll.polled(from: start, until: Clock.now)
        }
        // A timer may be due by now.
        if ready == 0 { ready = poll(timeout: timeout < 0 ? timeout : max(0, timeout - Int32(clamping: (Clock.now - start).milliseconds))) }
        busyPoll.waited(Clock.now - start)
        return ready
    }

    private func poll(timeout: Int32) -> Int {
        let count = unsafe epoll_wait(epoll, events, Int32(Self.eventsMax), timeout)
        precondition(count >= 0 || csystem_errno() == EINTR, "epoll_wait failed")
        return Int(max(0, count))
    }

    private func deal(with ready: Int) {
        assert(isOwnedByThisThread)
        let now = Clock.now
        unsafe uncheckedNow = now
        if !calledAgain.isEmpty { dispatchAgain() }
        for position in 0..<ready { unsafe dispatch(events[position]) }
        while let expired = timers.popExpired(at: now) { expired.handler.timerFired(expired.tag, now: now) }
        callTurnHandlers(now)
    }

    private func dispatchAgain() {
        // Those that ask for it during this turn are called in the next one.
        let again = calledAgain
        calledAgain.removeAll()
        for registration in again where isLive(registration) {
            sources[Int(registration.index)].isCalledAgain = false
            dispatch(registration, .readable)
        }
    }

    private func callTurnHandlers(_ now: Instant) {
        assert(isOwnedByThisThread)
        callHandlers(of: .handOver, now)
        // What was posted so far is taken in this turn. In another thread's turn the loop's own may be asleep, and has to stay so in its waker's eyes.
        if !isHelped { waker.endSleep() }
        callHandlers(of: .receive, now)
        callHandlers(of: .flush, now)
    }

    @inline(__always)
    private func callHandlers(of phase: TurnPhase, _ now: Instant) { for handler in turnHandlers[phase.rawValue] { handler.turn(now: now) } }

    /// A turn of another thread, with what has been posted. The loop's own thread is woken if it is in a turn, or for what is due before it stops
    /// waiting.
    private func helpedTurn() {
        let isDone = phase.withLockIfAvailable { phase in
            guard phase != .turn else { return false }
            asHelper {
                unsafe uncheckedNow = Clock.now
                callTurnHandlers(now)
            }
            return phase == .work || !isStopping && calledAgain.isEmpty && wakesAt <= timers.nextDeadline ?? .distantFuture
        }
        if isDone != true { waker.wake() }
    }

    /// A whole turn of another thread, if the loop's own is still at work that was left to it.
    fileprivate func turnOfStandIn() {
        phase.withLockIfAvailable { phase in
            guard phase == .work else { return }
            asHelper { deal(with: poll(timeout: 0)) }
        }
    }

    /// Lets other threads take the loop's turns while its own thread is held up.
    package struct StandIn: @unchecked Sendable {
        private unowned let loop: EventLoop
        package init(for loop: EventLoop) { self.loop = loop }
        package func takeTurn() { loop.turnOfStandIn() }
    }

    private func dispatch(_ event: epoll_event) {
        let tag = unsafe event.data.u64
        if tag == EventLoop.wakeTag { return waker.clearDescriptor() }
        let registration = Registration(index: Int32(truncatingIfNeeded: tag >> 32), generation: UInt32(truncatingIfNeeded: tag))
        unsafe dispatch(registration, Readiness(rawValue: event.events))
    }

    private func dispatch(_ registration: Registration, _ readiness: Readiness) {
        guard isLive(registration), let handler = sources[Int(registration.index)].handler else { return }
        handler.ready(readiness)
    }
}
