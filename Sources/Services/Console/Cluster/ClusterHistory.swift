import Doctor
import EtcdBase
import EtcdSystem
import EtcdWire
import Synchronization

/// The figures of the last ten minutes, for the plots. It holds only what `/metrics` tells anyone. Any thread.
package final class ClusterHistory: Sendable {
    /// Of one member at one moment. All but the last three figures count from its start.
    package struct Counters: Sendable {
        package var reads = 0.0
        package var writes = 0.0
        package var syncs = Times()
        /// How long clients have waited for their answers.
        package var readTimes = Times()
        package var writeTimes = Times()
        package var databaseBytes = 0.0
        package var watchers = 0.0
        package var lag = 0.0
        var at = Clock.now

        package init() {}
    }

    package struct Times: Sendable {
        package var count = 0.0
        package var seconds = 0.0

        package init(count: Double = 0, seconds: Double = 0) { (self.count, self.seconds) = (count, seconds) }

        /// Nil if there were none.
        func mean(since earlier: Times) -> Double? { count > earlier.count ? max(0, seconds - earlier.seconds) / (count - earlier.count) : nil }
    }

    private struct Sample {
        /// Milliseconds since 1970.
        let at: Int64
        let members: [(id: UInt64, before: Counters, after: Counters)]
    }

    private struct State {
        var samples: [Sample] = []
        /// At the end of the last sample, and since then.
        var earlier: [UInt64: Counters] = [:]
        var latest: [UInt64: Counters] = [:]
    }

    package static let interval = Interval.seconds(5)
    static let span = Interval.seconds(600)

    private let state = Mutex(State())

    /// A sample has the last counters that were noted for it, and the highest lag.
    package func note(_ counters: Counters, of member: UInt64) {
        state.withLock { state in
            if let known = state.latest[member] ?? state.earlier[member], known.at >= counters.at { return }
            var counters = counters
            counters.lag = max(counters.lag, state.latest[member]?.lag ?? 0)
            state.latest[member] = counters
        }
    }

    /// To be called once in each `interval`. A sample never changes afterwards, so a page needs each only once.
    package func endSample() {
        state.withLock { state in
            let members = state.latest.compactMap { id, after in state.earlier[id].map { (id: id, before: $0, after: after) } }
            (state.earlier, state.latest) = (state.latest, [:])
            let now = Clock.wallMilliseconds
            // The clock may have been set back.
            state.samples.removeAll { $0.at >= now || $0.at < now - Self.span.milliseconds }
            if !members.isEmpty { state.samples.append(Sample(at: now, members: members)) }
        }
    }

    /// The times of the first and the last sample that `write` would give.
    func extent(since: Int64) -> [Int64] {
        state.withLock { state in state.samples.first { $0.at > since }.map { [$0.at, state.samples.last?.at ?? 0] } ?? [] }
    }

    func write(since: Int64, _ json: inout JSONWriter) {
        let since = max(since, Clock.wallMilliseconds - Self.span.milliseconds)
        json.list("history", state.withLock { $0.samples.filter { $0.at > since } }) { sample, json in
            json.field("at", count: Int(sample.at))
            json.name("members")
            json.open()
            for (id, before, after) in sample.members {
                // A restart begins the counts anew.
                func rate(_ added: Double) -> Double? { added < 0 ? nil : (added / (after.at - before.at).seconds * 100).rounded() / 100 }
                json.name(String(id))
                json.open()
                json.field("reads", number: rate(after.reads - before.reads))
                json.field("writes", number: rate(after.writes - before.writes))
                json.field("sync_seconds", number: after.syncs.mean(since: before.syncs))
                json.field("read_seconds", number: after.readTimes.mean(since: before.readTimes))
                json.field("write_seconds", number: after.writeTimes.mean(since: before.writeTimes))
                json.field("db_size", number: after.databaseBytes)
                json.field("lag", number: after.lag)
                json.field("watchers", number: after.watchers)
                json.close()
            }
            json.close()
        }
    }
}

extension ClusterHistory.Counters {
    init(_ metrics: ScrapedMetrics, lag: UInt64, at: Instant) {
        self.init()
        func value(_ name: ScrapedMetrics.Name) -> Double { metrics[name] ?? 0 }
        func times(ofReads: Bool) -> ClusterHistory.Times {
            .init(count: metrics.total(.answers, ofReads: ofReads), seconds: metrics.total(.answerSeconds, ofReads: ofReads))
        }
        (reads, writes) = (value(.ranges), value(.puts) + value(.deletes))
        syncs = .init(count: value(.syncs), seconds: value(.syncSeconds))
        (readTimes, writeTimes) = (times(ofReads: true), times(ofReads: false))
        (databaseBytes, watchers, self.lag, self.at) = (value(.size), value(.watchers), Double(lag), at)
    }
}

extension Clock {
    static var wallMilliseconds: Int64 { wallNanoseconds / 1_000_000 }
}
