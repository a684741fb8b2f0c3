import EtcdBase
import Testing

@testable import EtcdBase

struct PoliteWriterTests {
    private let millisecond: Int64 = 1_000_000

    /// Notes `count` pieces that each take `time`, one every `interval`.
    private func note(_ count: Int, _ time: Int64, every interval: Int64, _ start: inout Int64, _ writer: inout PoliteWriter) {
        for _ in 0..<count {
            writer.note(start: start, time: time)
            start += interval
        }
    }

    @Test func `a disk that makes a writer wait gets the pieces at longer intervals`() {
        var writer = PoliteWriter()
        var start: Int64 = 0
        note(1000, millisecond / 2, every: millisecond, &start, &writer)
        #expect(writer.interval == 0)
        note(1, 150 * millisecond, every: 150 * millisecond, &start, &writer)
        let first = writer.interval
        #expect(first > 5 * millisecond / 4 && first < 5 * millisecond / 2)
        // The same wait again.
        note(3, 100 * millisecond, every: 100 * millisecond, &start, &writer)
        #expect(writer.interval == first)
        note(5000, millisecond / 2, every: first, &start, &writer)
        let later = writer.interval
        #expect(later < first && later > first * 9 / 10)
        for _ in 0..<5 { note(1, 150 * millisecond, every: 6000 * millisecond, &start, &writer) }
        #expect(writer.interval == 5 * millisecond / 2, "a new member must get its data in time")
    }

    @Test func `a slow disk is no reason to become slower still`() {
        var writer = PoliteWriter()
        var start: Int64 = 0
        note(1000, 40 * millisecond, every: 60 * millisecond, &start, &writer)
        #expect(writer.interval == 0)
    }
}
