import EtcdBase
import EtcdHTTP
import EtcdSystem

/// How long a member may say nothing. A frozen one is left after `quiet` and `answer` together. A slow link adds its allowance.
package struct SilenceLimits: Sendable {
    /// A connection with open calls is probed after so much silence.
    package var quiet: Interval = .milliseconds(700)
    /// New calls go only to members that were heard within this time. The others are probed first.
    package var trust: Interval = .seconds(1)
    /// When a probe has been open for so long, another way to the cluster is looked for.
    package var doubt: Interval = .milliseconds(400)
    /// When it has been open for so long and there is another way, the connection is closed.
    package var answer: Interval = .seconds(1)

    package init() {}
}

/// Finds connections on which nothing comes any more: the member is frozen, or packets are lost.
///
/// Decides when such a connection is closed, which is only after another one has proved to work. Its calls then end as with any broken
/// connection: reads and watches go on elsewhere, and writes have an unknown outcome. While no member answers it dials spare connections,
/// because TCP doubles its pauses, and so stays silent for up to twice as long as an outage. An idle channel sends nothing. Loop's thread.
final class SilenceCheck: TimerHandler {
    private static let troubleTick: Interval = .milliseconds(100)

    private unowned let channel: Channel
    private let limits: SilenceLimits
    private var timer: TimerID = .none
    private var isRunning: Bool = false
    private var spares: [EndpointLink] = []
    /// While no member answers.
    private var outage: (since: Instant, nextDial: Instant)?

    init(_ channel: Channel, _ limits: SilenceLimits) {
        self.channel = channel
        self.limits = limits
    }

    /// A call is about to start.
    func start() { if !isRunning { schedule(Clock.now + limits.doubt) } }

    func stop() {
        channel.loop.cancel(timer)
        isRunning = false
        endOutage()
    }

    /// Whether a new call may go to this member now. If not, the answer to a probe makes it so.
    func admits(_ link: EndpointLink, now: Instant) -> Bool {
        if channel.links.count == 1 || now < link.heardAt + limits.trust { return true }
        link.probe()
        // If all members are distant, waiting for the probe would double the time of the call.
        return channel.leastAllowance >= limits.trust && works(link, now)
    }

    private func schedule(_ at: Instant) {
        isRunning = true
        timer = channel.loop.schedule(at, self)
    }

    func timerFired(_ tag: UInt64, now: Instant) {
        adoptSpares(now)
        for link in channel.links + channel.retired { examine(link, now) }
        let busy: [EndpointLink] = (channel.links + channel.retired).filter { ($0.usable?.openCalls ?? 0) > 0 }
        guard !channel.isClosed, channel.hasWaitingCalls || !busy.isEmpty else { return stop() }
        if channel.links.contains(where: { works($0, now) }) { endOutage() } else { dialSpares(now) }
        let due: Instant? = busy.map { $0.silentSince == nil ? $0.heardAt + limits.quiet : now }.min()
        schedule(max(outage == nil ? due ?? now : now, now + Self.troubleTick))
    }

    private func works(_ link: EndpointLink, _ now: Instant) -> Bool {
        guard let since = link.silentSince else { return link.usable != nil }
        return link.usable != nil && now < since + limits.doubt + link.allowance
    }

    private func examine(_ link: EndpointLink, _ now: Instant) {
        link.attendToUploads()
        guard let connection = link.usable, connection.openCalls > 0 else { return }
        guard let since = link.silentSince else { return now < link.heardAt + limits.quiet ? () : link.probe() }
        guard now >= since + limits.doubt else { return }
        let others: [EndpointLink] = channel.links.filter { $0 !== link && $0.usable != nil }
        // The links may share a queue. Only the answer to a later request shows that this probe has had the time to pass it.
        let answering: [EndpointLink] = others.filter { ($0.usable?.answeredThrough ?? since) >= since + limits.doubt }
        guard let shared = answering.map(\.allowance).min() else { return others.forEach { $0.probe() } }
        if now >= since + limits.answer + max(link.allowance, shared) { connection.close("the member does not answer") }
    }

    // MARK: While no member answers

    /// The pauses grow with the outage. A member that takes connections but is slow with its handshakes gets few more.
    private func dialSpares(_ now: Instant) {
        let since: Instant = outage?.since ?? now
        guard now >= outage?.nextDial ?? now else { return }
        let pause: Interval = min(max(Interval(nanoseconds: (now - since).nanoseconds / 20), .milliseconds(150)), .seconds(2))
        outage = (since, now + max(pause, min(channel.allowance, .seconds(2))))
        spares.removeAll { $0.usable == nil && !$0.isConnecting }
        for link in channel.links where link.hasBeenReady {
            let isTaken: Bool = (spares + [link]).contains { $0.endpoint == link.endpoint && now < $0.connectedAt + limits.answer + $0.allowance }
            if !isTaken { spares.append(link.dialSpare()) }
        }
    }

    /// A member that wakes up answers on both connections. The old one gets a moment for that, because it may have writes.
    private func adoptSpares(_ now: Instant) {
        for spare in spares where (spare.usable?.readyAt ?? .distantFuture) + Self.troubleTick + spare.allowance <= now {
            guard let old = channel.links.first(where: { $0.endpoint == spare.endpoint && !works($0, now) }) else { continue }
            spares.removeAll { $0 === spare }
            channel.replace(old, with: spare)
        }
    }

    private func endOutage() {
        outage = nil
        while let spare = spares.popLast() { spare.close() }
    }
}
