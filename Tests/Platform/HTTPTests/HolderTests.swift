import EtcdHTTP
import Testing

@Suite struct HolderTests {
    private final class Host {}
    private let one = Host()
    private let other = Host()

    private func holders(_ host: Host, _ held: Int..., isStalled: Bool = false) -> [Holder] {
        held.map { Holder(host: ObjectIdentifier(host), held: $0, isStalled: isStalled) }
    }

    @Test func `a client that spreads its load over many connections loses some before a smaller client with a larger connection`() {
        let all = holders(other, 60) + holders(one, 30, 34, 32, 31)
        #expect(Holder.closingOrder(of: all, bound: 1000) == [2, 3, 4, 0, 1])
    }

    @Test func `a connection that alone holds a large part goes before those of a proxy with many clients`() {
        let all = holders(one, 100, 101, 102) + holders(other, 130)
        #expect(Holder.closingOrder(of: all, bound: 1000).first == 3)
    }

    @Test func `a stalled connection goes before a larger one that is being read`() {
        let all = holders(one, 500) + holders(one, 10, isStalled: true)
        #expect(Holder.closingOrder(of: all, bound: 1000) == [1, 0])
    }

    @Test func `a paused client does not pay for the load of another host`() {
        let all = holders(other, 60, isStalled: true) + holders(one, 50, 50, 50)
        #expect(Holder.stalled(among: all).isEmpty)
    }

    @Test func `nobody loses a connection who holds nothing`() { #expect(Holder.closingOrder(of: holders(one, 0), bound: 10).isEmpty) }
}
