import EtcdBase
import Testing

@testable import Proxy

@Suite struct ReadCacheTests {
    private func key(_ text: String, caller: UInt64 = 1) -> ReadKey { ReadKey(caller: caller, request: Bytes(text)) }
    private func at(_ milliseconds: Int64) -> Instant { Instant(nanoseconds: 0) + .milliseconds(milliseconds) }

    @Test func `a client gets no answer that is older than what it has seen`() {
        var cache = ReadCache(ageMax: .milliseconds(100))
        cache.add(Bytes("old"), to: key("a"), revision: 7, askedAt: at(0), now: at(1))
        #expect(cache.answer(key("a"), notBefore: 7, now: at(50)) == Bytes("old"))
        #expect(cache.answer(key("a"), notBefore: 8, now: at(50)) == nil)
        // An answer that has taken longer does not replace a newer one.
        cache.add(Bytes("new"), to: key("a"), revision: 9, askedAt: at(10), now: at(11))
        cache.add(Bytes("late"), to: key("a"), revision: 8, askedAt: at(5), now: at(12))
        #expect(cache.answer(key("a"), notBefore: 8, now: at(50)) == Bytes("new"))
    }

    @Test func `the age counts from when the read was sent`() {
        var cache = ReadCache(ageMax: .milliseconds(100))
        cache.add(Bytes("a"), to: key("a"), revision: 1, askedAt: at(0), now: at(90))
        #expect(cache.answer(key("a"), notBefore: 0, now: at(99)) != nil)
        #expect(cache.answer(key("a"), notBefore: 0, now: at(100)) == nil)
    }

    @Test func `callers do not share answers`() {
        var cache = ReadCache()
        cache.add(Bytes("secret"), to: key("a"), revision: 1, askedAt: at(0), now: at(0))
        #expect(cache.answer(key("a", caller: 2), notBefore: 0, now: at(0)) == nil)
        cache.removeAll()
        #expect(cache.answer(key("a"), notBefore: 0, now: at(0)) == nil && cache.count == 0)
    }

    @Test func `memory is bounded, and one answer does not push out all others`() {
        var cache = ReadCache(bytesMax: 64_000, ageMax: .seconds(1000))
        for number in 0..<1000 {
            cache.add(Bytes([UInt8](repeating: 1, count: 800)), to: key("\(number)"), revision: 1, askedAt: at(0), now: at(0))
            #expect(cache.count <= 64)
        }
        #expect(cache.count > 20 && cache.answer(key("999"), notBefore: 0, now: at(0)) != nil)
        cache.add(Bytes([UInt8](repeating: 1, count: 10_000)), to: key("large"), revision: 1, askedAt: at(0), now: at(0))
        #expect(cache.answer(key("large"), notBefore: 0, now: at(0)) == nil)
    }

    @Test func `answers that are out of date do not stay`() {
        var cache = ReadCache(ageMax: .milliseconds(100))
        for number in 0..<100 { cache.add(Bytes("x"), to: key("\(number)"), revision: 1, askedAt: at(0), now: at(0)) }
        for time in [150, 300, 450] as [Int64] { cache.add(Bytes("x"), to: key("now"), revision: 1, askedAt: at(time), now: at(time)) }
        #expect(cache.count <= 2)
    }
}
