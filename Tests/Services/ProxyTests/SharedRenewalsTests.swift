import EtcdBase
import Testing

@testable import Proxy

@Suite struct SharedRenewalsTests {
    private func at(_ milliseconds: Int64) -> Instant { Instant(nanoseconds: 0) + .milliseconds(milliseconds) }
    private func delivery(_ stream: UInt64, _ text: String) -> SharedRenewals.Delivery { .init(stream: stream, answer: Bytes(text)) }

    private func renewals(_ streams: UInt64...) -> SharedRenewals {
        var renewals = SharedRenewals()
        for stream in streams { renewals.open(stream) }
        return renewals
    }

    @Test func `a request shares only a renewal that is sent after it has come`() {
        var renewals = renewals(1, 2, 3)
        #expect(renewals.request(7, from: 1, now: at(0)) == true)
        #expect(!renewals.request(7, from: 2, now: at(1)) && !renewals.request(7, from: 3, now: at(2)))
        let first = renewals.answered(7, Bytes("a"), now: at(3))
        #expect(first.deliveries == [delivery(1, "a")] && first.again)
        let second = renewals.answered(7, Bytes("b"), now: at(4))
        #expect(second.deliveries == [delivery(2, "b"), delivery(3, "b")] && !second.again && !renewals.hasRequests)
    }

    @Test func `each client gets its answers in the order of its requests`() {
        var renewals = renewals(1, 2)
        #expect(renewals.request(7, from: 2, now: at(0)) == true)
        // The lease is on its way already, so that the answer comes later than that for the next request.
        #expect(!renewals.request(7, from: 1, now: at(1)) && renewals.request(8, from: 1, now: at(2)))
        #expect(renewals.answered(8, Bytes("8"), now: at(3)).deliveries.isEmpty)
        #expect(renewals.answered(7, Bytes("early"), now: at(4)).deliveries == [delivery(2, "early")])
        #expect(renewals.answered(7, Bytes("7"), now: at(5)).deliveries == [delivery(1, "7"), delivery(1, "8")])
    }

    @Test func `a lost stream is replaced without a request getting lost or answered twice`() {
        var renewals = renewals(1, 2)
        _ = renewals.request(7, from: 1, now: at(0))
        _ = renewals.request(7, from: 2, now: at(1))
        _ = renewals.request(8, from: 2, now: at(2))
        #expect(renewals.isOverdue(sentBefore: at(1)))
        #expect(renewals.restart(now: at(10)) == [7, 8])
        #expect(!renewals.isOverdue(sentBefore: at(9)))
        #expect(renewals.answered(7, Bytes("7"), now: at(11)).deliveries == [delivery(1, "7"), delivery(2, "7")])
        #expect(renewals.answered(7, Bytes("again"), now: at(12)).deliveries.isEmpty)
        #expect(renewals.answered(8, Bytes("8"), now: at(13)).deliveries == [delivery(2, "8")])
    }

    @Test func `renewals for which no client waits end with the last client`() {
        var renewals = renewals(1)
        _ = renewals.request(7, from: 1, now: at(0))
        renewals.close(1)
        #expect(renewals.isEmpty && !renewals.hasRequests)
    }

    @Test func `a stream ends after the last answer`() {
        var renewals = renewals(1, 2)
        _ = renewals.request(7, from: 1, now: at(0))
        #expect(!renewals.halfClose(1) && renewals.halfClose(2))
        _ = renewals.answered(7, Bytes("7"), now: at(1))
        #expect(renewals.isFinished(1))
    }

    @Test func `clients that leave are forgotten, and the others get theirs`() {
        var renewals = renewals(1, 2)
        _ = renewals.request(7, from: 1, now: at(0))
        _ = renewals.request(7, from: 2, now: at(5))
        renewals.close(1)
        #expect(renewals.waiting(sinceBefore: at(5)).isEmpty && renewals.waiting(sinceBefore: at(6)) == [2])
        #expect(renewals.answered(7, Bytes("a"), now: at(6)) == ([], true))
        renewals.close(2)
        #expect(renewals.restart(now: at(7)).isEmpty && renewals.isEmpty && !renewals.hasRequests)
    }

    @Test func `ten thousand renewals of one client keep their order`() {
        var renewals = renewals(1)
        for lease in 0..<10_000 as Range<Int64> { _ = renewals.request(lease, from: 1, now: at(0)) }
        var order: [Bytes] = []
        for lease in stride(from: Int64(9_999), through: 0, by: -1) {
            order += renewals.answered(lease, Bytes("\(lease)"), now: at(1)).deliveries.map(\.answer)
        }
        #expect(order == (0..<10_000).map { Bytes("\($0)") } && renewals.openRequests(1) == 0)
    }
}

private func == (a: (deliveries: [SharedRenewals.Delivery], again: Bool), b: ([SharedRenewals.Delivery], Bool)) -> Bool {
    a.deliveries == b.0 && a.again == b.1
}
