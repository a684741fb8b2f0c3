import EtcdBase
import EtcdClientCore
import EtcdSystem
import Synchronization

/// What a client has on its event loop: the channels, the stream of watches, and all that is under way.
///
/// Decides the order in which things end when the client is closed. Loop's thread.
final class ClientEngine: TurnHandler, TimerHandler {
    let loop: EventLoop
    let queue: JobQueue
    let configuration: EtcdClient.Configuration
    let channel: Channel
    let watches: WatchCall
    let endpoints: EndpointRefresh
    private(set) var isClosing = false

    /// To single members, each for one call.
    private var direct: [ObjectIdentifier: Channel] = [:]
    private var activities: [ObjectIdentifier: any LoopActivity] = [:]
    private var callCount = 0
    /// Leases that the client itself has to revoke, or may have to. Closing waits for them, so that none is left behind.
    private var unsettledLeases = 0
    private var whenClosed: [() -> Void] = []
    private var hasEarlyTimer = false

    private enum Timer: UInt64 { case early, closing }

    /// Runs an engine on a new thread. It tells `leases` of new endpoints.
    static func start(_ name: String, _ configuration: EtcdClient.Configuration, _ settings: ClientConfiguration, leases: LeaseThread?)
        throws(EtcdError) -> JobQueue
    {
        do throws(SystemError) {
            // The engine is not used on this thread again.
            nonisolated(unsafe) let engine = ClientEngine(try EventLoop(), configuration, settings, leases)
            let queue: JobQueue = unsafe engine.queue
            try Thread.start(name: name) { unsafe engine.run() }.detach()
            return queue
        } catch {
            throw EtcdError(.resourceExhausted, "the client cannot be started: \(error)")
        }
    }

    private init(_ loop: EventLoop, _ configuration: EtcdClient.Configuration, _ channelConfiguration: ClientConfiguration, _ leases: LeaseThread?) {
        self.loop = loop
        self.configuration = configuration
        queue = JobQueue(loop)
        channel = Channel(loop, channelConfiguration, writesOncePerTurn: true)
        channel.metadata = configuration.fields
        if let log = configuration.log { channel.onConnection = { log(.debug, "\($0): \($1)") } }
        watches = WatchCall(channel)
        endpoints = EndpointRefresh(channel, configuration, leases)
    }

    func run() {
        loop.addTurnHandler(self, phase: .receive)
        endpoints.start()
        // Another thread's turn may already have closed the client.
        while !channel.isClosed { loop.turn() }
        loop.removeTurnHandler(self)
        for job in queue.take(isLast: true) { job(self) }
        loop.cancelAllTimers()
        for done in whenClosed { done() }
        whenClosed = []
    }

    func turn(now: Instant) { for job in queue.take() { job(self) } }

    func log(_ level: EtcdClient.LogLevel, _ message: @autoclosure () -> String) { configuration.log?(level, message()) }

    /// Without an address: to any member. `release` has to follow.
    func channel(to address: String?) throws(EtcdError) -> Channel {
        guard let address else { return channel }
        let endpoint = try configuration.endpoint(address)
        var settings = channel.configuration
        // No other member can take this call, which may keep its member busy for long.
        (settings.endpoints, settings.silence) = ([endpoint], nil)
        let made = Channel(loop, settings, login: channel.login)
        (made.metadata, made.onConnection) = (channel.metadata, channel.onConnection)
        direct[ObjectIdentifier(made)] = made
        return made
    }

    /// Not at once, because this is called from the channel's own callbacks.
    func release(_ used: Channel) {
        guard used !== channel else { return }
        queue.post { [id = ObjectIdentifier(used)] in $0.direct.removeValue(forKey: id)?.close() }
    }

    // MARK: What is under way

    func add(_ activity: any LoopActivity) { activities[ObjectIdentifier(activity)] = activity }
    func remove(_ activity: any LoopActivity) { activities[ObjectIdentifier(activity)] = nil }

    func began(_ request: any LoopActivity) {
        add(request)
        // A deadline wakes the loop's thread unless that has an earlier timer already.
        guard !hasEarlyTimer else { return }
        hasEarlyTimer = true
        _ = loop.schedule(loop.now + .milliseconds(500), self, tag: Timer.early.rawValue)
    }

    /// Counts the unary calls that tasks wait for.
    func noteCalls(_ change: Int) {
        callCount += change
        queue.isQuiet.store(callCount == 0, ordering: .relaxed)
    }

    func unsettleLease() { unsettledLeases += 1 }

    func settleLease() {
        unsettledLeases -= 1
        if isClosing, unsettledLeases == 0 { stop() }
    }

    // MARK: Closing

    func close(_ done: @escaping () -> Void) {
        whenClosed.append(done)
        guard !isClosing else { return }
        isClosing = true
        unsettleLease()
        endpoints.stop()
        while let activity = activities.popFirst()?.value { activity.abort(.closed) }
        watches.close()
        _ = loop.schedule(Clock.now + Interval(configuration.timeout), self, tag: Timer.closing.rawValue)
        settleLease()
    }

    func timerFired(_ tag: UInt64, now: Instant) {
        guard tag == Timer.early.rawValue else { return stop() }
        hasEarlyTimer = false
        // Only the reads that are still under way now pay for a timer.
        for activity in activities.values { activity.read?.askAnotherMember(after: .seconds(1)) }
    }

    private func stop() {
        for channel in [channel] + direct.values where !channel.isClosed { channel.close() }
        loop.waker.wake()
    }
}
