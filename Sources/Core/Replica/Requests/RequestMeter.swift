import EtcdBase
import StateMachine

/// Measures what requests cost. It decides nothing: metrics and the log get the results.
///
/// Reading the clock for each request would cost more than some of them. So requests about single keys are measured together, from
/// `begin` to the end of their lap, and one that may touch many keys ends a lap by itself.
struct RequestMeter {
    /// Nil: no time is measured, as in the simulator.
    private let clock: (@Sendable () -> Instant)?
    private var lapBegan: Instant?
    /// What requests keep the replica busy for.
    var work = RequestTimes(Distribution(from: 0.0001, count: 20))
    /// How long clients wait for their answers.
    private(set) var answers = RequestTimes(Distribution(from: 0.001, count: 14))
    private var askedAt = Instant(nanoseconds: 0)
    /// For which one slice of a compaction stops the replica, in milliseconds.
    private(set) var compactionPauses = Distribution(from: 0.5, count: 14)

    init(clock: (@Sendable () -> Instant)?) { self.clock = clock }

    /// True between `begin` and `stop`. The caller must stop the meter before the replica becomes idle, or the next request is charged the idle time.
    var isMeasuring: Bool { lapBegan != nil || work.noted > 0 }

    mutating func begin() {
        if lapBegan == nil, let clock { lapBegan = clock() }
    }

    /// The time of the requests that were noted since the lap began, and their number. Another lap begins.
    mutating func endLap() -> (took: Interval, requests: UInt64) {
        let requests = work.noted
        guard let began = lapBegan, let clock else {
            work.add(each: .zero)
            return (.zero, requests)
        }
        let now = clock()
        lapBegan = now
        work.add(together: now - began)
        return (now - began, requests)
    }

    mutating func stop() { lapBegan = nil }

    /// A client gets its answer now. Most of a turn's clients have asked at the same time.
    @inline(__always)
    mutating func answered(_ kind: RequestTimes.Kind, succeeded: Bool, askedAt: Instant, now: Instant) {
        if askedAt != self.askedAt {
            answers.add(each: now - self.askedAt)
            self.askedAt = askedAt
        }
        answers.note(kind, succeeded: succeeded)
    }

    /// To be called before the time goes on.
    mutating func endAnswers(now: Instant) { answers.add(each: now - askedAt) }

    /// The time, for `compacted`; nil without a clock.
    var time: Instant? { clock?() }

    mutating func compacted(since start: Instant?) {
        if let start, let clock { compactionPauses.add((clock() - start).seconds * 1000) }
    }
}
