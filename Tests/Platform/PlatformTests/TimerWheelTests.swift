import EtcdBase
import Testing

@testable import EtcdSystem

private final class Recorder: TimerHandler {
    var fired: [UInt64] = []
    func timerFired(_ tag: UInt64, now: Instant) { fired.append(tag) }
}

@Suite struct TimerWheelTests {
    private let origin = Instant(nanoseconds: 5_000_000_123)

    private func drain(_ wheel: inout TimerWheel, _ now: Instant) {
        while let (handler, tag) = wheel.popExpired(at: now) { handler.timerFired(tag, now: now) }
    }

    @Test func `timers never fire early, and at most a tick late, for any delay`() {
        var wheel = TimerWheel(origin: origin)
        var random = RandomSource(seed: 7)
        let recorder = Recorder()
        var deadlines: [Int64] = []
        for tag in 0..<2000 {
            let distance = Int64(random.next() >> UInt64(20 + random.next() % 40))
            deadlines.append(distance)
            _ = wheel.schedule(origin + .nanoseconds(distance), recorder, tag: UInt64(tag))
        }
        var now = origin
        var seen = 0
        while let next = wheel.nextDeadline {
            now = max(next, now + .nanoseconds(1))
            drain(&wheel, now)
            for tag in recorder.fired[seen...] {
                let late = now - (origin + .nanoseconds(deadlines[Int(tag)]))
                #expect(late >= .zero && late <= .milliseconds(2), "timer \(tag) fired \(late.nanoseconds) ns after its deadline")
            }
            seen = recorder.fired.count
        }
        #expect(Set(recorder.fired).count == 2000)
    }

    @Test(arguments: UInt64(1)...8)
    func `over decades, the wheel fires the same timers as a sorted list`(seed: UInt64) throws {
        var wheel = TimerWheel(origin: origin)
        var random = RandomSource(seed: seed)
        let recorder = Recorder()
        var list: [(deadline: Instant, tag: UInt64, id: TimerID)] = []
        var now = origin
        var tag: UInt64 = 0
        /// Every order of magnitude up to 2^bits ms is equally likely.
        func distance(bits: UInt64) -> Interval { .milliseconds(1 + Int64(random.next() >> (63 - random.next() % bits))) }

        while now - origin < .seconds(50 * 365 * 86_400) {
            tag += 1
            // The longest distances saturate at `distantFuture`.
            let deadline = now + distance(bits: 46)
            let position = list.firstIndex { $0.deadline > deadline } ?? list.count
            list.insert((deadline, tag, wheel.schedule(deadline, recorder, tag: tag)), at: position)
            if list.count > 40 { wheel.cancel(list.remove(at: Int(random.next() % 40)).id) }

            let wakeUp = wheel.nextDeadline ?? now
            try #require(now < wakeUp && wakeUp <= list[0].deadline, "the loop would spin or oversleep")
            now = now + distance(bits: 37)
            let isPunctual = random.next() % 2 == 0
            if isPunctual { now = min(now, wakeUp) }
            drain(&wheel, now)

            let due = Array(list.prefix { $0.deadline <= now })
            let firedDeadlines: [Instant?] = recorder.fired.map { fired in due.first { $0.tag == fired }?.deadline }
            try #require(firedDeadlines == due.map { Optional($0.deadline) })
            list.removeFirst(due.count)
            recorder.fired.removeAll()
        }
    }

    @Test func `a timer that never expires hides no other timer at an age of twelve days`() {
        var wheel = TimerWheel(origin: origin)
        let recorder = Recorder()
        let age = Interval.milliseconds(1 << 30)
        drain(&wheel, origin + .seconds(1))
        _ = wheel.schedule(.distantFuture, recorder, tag: 1)
        _ = wheel.schedule(origin + age, recorder, tag: 2)
        drain(&wheel, origin + age)
        #expect(recorder.fired == [2])
        #expect(wheel.nextDeadline == .distantFuture)
    }

    @Test func `a few distant timers cost no wake-up before they are due`() {
        var wheel = TimerWheel(origin: origin)
        let recorder = Recorder()
        let delays: [Int64] = [125, 1667, 5000, 5010]
        for delay in delays { _ = wheel.schedule(origin + .milliseconds(delay), recorder, tag: UInt64(delay)) }
        var wakeUps: [Int64] = []
        while let next = wheel.nextDeadline {
            wakeUps.append((next - origin).milliseconds)
            drain(&wheel, next)
        }
        #expect(wakeUps == delays)
        #expect(recorder.fired == [125, 1667, 5000, 5010])
    }

    @Test func `a cancelled timer does not fire, and its handle stays harmless`() {
        var wheel = TimerWheel(origin: origin)
        let recorder = Recorder()
        let first = wheel.schedule(origin + .milliseconds(5), recorder, tag: 1)
        _ = wheel.schedule(origin + .milliseconds(5), recorder, tag: 2)
        wheel.cancel(first)
        let reuser = wheel.schedule(origin + .milliseconds(6), recorder, tag: 3)
        wheel.cancel(first)
        drain(&wheel, origin + .milliseconds(10))
        #expect(recorder.fired == [2, 3])
        wheel.cancel(reuser)
        #expect(wheel.nextDeadline == nil)
    }

    @Test func `a timer that another one of the same instant cancels does not fire`() {
        var wheel = TimerWheel(origin: origin)
        let recorder = Recorder()
        let ids = (0..<3).map { wheel.schedule(origin + .milliseconds(3), recorder, tag: $0) }
        let now = origin + .milliseconds(4)
        let first = wheel.popExpired(at: now)
        let fired = first?.tag ?? 0
        for (tag, id) in ids.enumerated() where UInt64(tag) != fired { wheel.cancel(id) }
        #expect(wheel.popExpired(at: now) == nil)
        #expect(wheel.count == 0)
    }
}
