import EtcdBase
import Testing

@testable import Replica

@Suite struct TrafficLogTests {
    private let start = Instant(nanoseconds: 0)

    /// Offers so many reads in each tenth of a second, and returns how many of them were counted.
    private func offer(_ reads: Int, ticks: ClosedRange<Int64>, to log: inout TrafficLog) -> Int {
        var source = TrafficLog.Source(key: .init(Bytes("/a")), user: Bytes(), address: Bytes(), weight: 0)
        var counted = 0
        for tick in ticks {
            for _ in 0..<reads {
                source.weight = log.weight(bytes: 100)
                guard source.weight > 0 else { continue }
                log.add(TrafficTable.Counts(reads: 1), to: source)
                counted += 1
            }
            log.age(now: start + .milliseconds(100 * tick))
        }
        return counted
    }

    private func reads(in periods: [TrafficLog.Period]) -> Int64 { periods.flatMap(\.keys.counts.values).reduce(0) { $0 + $1.reads } }

    @Test func `a high rate is estimated within a tenth from a bounded sample, and a low one after it is exact`() {
        var log = TrafficLog(now: start)
        #expect(offer(10_000, ticks: 1...50, to: &log) < 25_000)
        let busy = log.periods(of: .seconds(5), now: start + .seconds(5))
        #expect(busy.map(\.isSampled) == [true] && (450_000...550_000).contains(reads(in: busy)))
        _ = offer(100, ticks: 51...200, to: &log)
        let calm = log.periods(of: .seconds(10), now: start + .seconds(20))
        #expect(calm.map(\.isSampled) == [false, false] && reads(in: calm) == 10_000)
    }

    @Test func `only the last five minutes are kept`() {
        var log = TrafficLog(now: start)
        _ = offer(1, ticks: 1...6000, to: &log)
        #expect(reads(in: log.periods(of: .seconds(3600), now: start + .seconds(600))) == 3000)
    }

    @Test func `a flood of names loses no count, and a busy name keeps its place`() {
        var (table, random) = (TrafficTable(), RandomSource(seed: 1))
        let busy = TrafficTable.Name(Bytes("/flood/busy"))
        for number in 0..<5000 { table.add(number % 10 == 0 ? busy : .init(Bytes("/flood/\(random.next())/x")), TrafficTable.Counts(writes: 1)) }
        #expect(table.counts.count <= TrafficTable.namesMax && table.counts.values.reduce(0) { $0 + $1.writes } == 5000)
        #expect(table.counts[busy]?.writes == 500)
    }
}
