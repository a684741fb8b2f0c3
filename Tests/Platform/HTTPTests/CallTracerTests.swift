import EtcdBase
import EtcdSystem
import Testing

@testable import EtcdHTTP

@Suite struct CallTracerTests {
    private func parent(_ text: String) -> TraceParent? {
        let bytes = Bytes(text)
        return TraceParent(bytes.span)
    }

    private let trace = "4bf92f3577b34da6a3ce929d0e0e4736"
    private let span = "00f067aa0ba902b7"

    @Test func `a traceparent names a trace and a span`() throws {
        let found = try #require(parent("00-\(trace)-\(span)-01"))
        #expect(found.traceHigh == 0x4bf9_2f35_77b3_4da6 && found.traceLow == 0xa3ce_929d_0e0e_4736 && found.span == 0x00f0_67aa_0ba9_02b7)
        #expect(found.isSampled)
        #expect(parent("00-\(trace)-\(span)-00")?.isSampled == false)
        #expect(parent("cc-\(trace)-\(span)-09-what-comes-later")?.isSampled == true)
    }

    @Test func `what the specification calls invalid is passed over`() {
        let zeros = String(repeating: "0", count: 32)
        for text in [
            "", "00", "00-\(trace)-\(span)", "ff-\(trace)-\(span)-01", "00-\(zeros)-\(span)-01", "00-\(trace)-\(zeros.prefix(16))-01",
            "00-\(trace.uppercased())-\(span)-01", "00-\(trace)-\(span)-01-more", "01-\(trace)-\(span)-01more", "00_\(trace)-\(span)-01",
            "00-\(trace)-\(span)-0g",
        ] {
            #expect(parent(text) == nil, "\(text)")
        }
    }

    @Test func `a client's trace is followed as the client says, and of other calls a share`() throws {
        let queue = SpanQueue()
        let none = CallTracer(queue, samplesPerMillion: 0, seed: 1)
        let sampled = try #require(none.begin(parent("00-\(trace)-\(span)-01")))
        #expect(sampled.traceHigh == 0x4bf9_2f35_77b3_4da6 && sampled.parent == 0x00f0_67aa_0ba9_02b7 && sampled.span != sampled.parent)
        #expect(none.begin(nil) == nil)
        let all = CallTracer(queue, samplesPerMillion: 1_000_000, seed: 1)
        #expect((0..<1000).allSatisfy { _ in all.begin(nil) != nil })
        #expect(all.begin(parent("00-\(trace)-\(span)-00")) == nil)
        let some = CallTracer(queue, samplesPerMillion: 250_000, seed: 1)
        let count = (0..<10_000).count { _ in some.begin(nil) != nil }
        #expect((2200...2800).contains(count))
    }

    @Test func `calls that do not fit are counted`() {
        let queue = SpanQueue(countMax: 3)
        let context = TraceContext(traceHigh: 1, traceLow: 2, span: 3, parent: 0)
        for code in 0..<5 {
            queue.add(CallSpan(context: context, method: 1, code: code, begin: 0, duration: .zero, client: Bytes()))
        }
        #expect(queue.dropped == 2)
        #expect(queue.take(2).map(\.code) == [0, 1] && queue.take(2).map(\.code) == [2] && queue.take(2).isEmpty)
    }
}
