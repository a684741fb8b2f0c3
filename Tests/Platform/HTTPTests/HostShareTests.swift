import EtcdHTTP
import Testing

@Suite struct HostShareTests {
    private final class Host {}
    private let one = Host()
    private let other = Host()

    private func share(_ host: Host, _ held: Int, largest: Int) -> HostShare {
        HostShare(host: ObjectIdentifier(host), held: held, largest: largest)
    }

    @Test func `a client that spreads its load over many connections and servers loses one before a smaller client with a larger connection`() {
        // Both servers have connections of `one`; together they hold the most.
        let shares = [share(one, 400, largest: 10), share(other, 500, largest: 60), share(one, 400, largest: 12)]
        #expect(HostShare.toRelieve(shares, bound: 1000) == 2)
    }

    @Test func `a connection that alone holds a large part goes before those of a proxy with many clients`() {
        let shares = [share(one, 800, largest: 20), share(other, 130, largest: 130)]
        #expect(HostShare.toRelieve(shares, bound: 1000) == 1)
    }

    @Test func `nobody loses a connection who holds nothing`() { #expect(HostShare.toRelieve([share(one, 0, largest: 0)], bound: 10) == nil) }
}
