import EtcdBase
import EtcdHTTP
import EtcdSystem
import Testing

@Suite struct OccupantTests {
    private static let now = Instant(nanoseconds: 1_000_000_000_000)

    private static func quiet(_ seconds: Int64, ofHostWith connections: Int, hasAsked: Bool = true, isServed: Bool = false) -> Occupant {
        Occupant(connections: connections, hasAsked: hasAsked, isServed: isServed, since: now - .seconds(seconds))
    }

    private static func leaving(_ occupants: [Occupant], _ count: Int = 1, forOneOf connections: Int = 1) -> [Int] {
        Occupant.leaving(occupants, forOneOf: connections, countMax: count, patience: .seconds(2), now: now)
    }

    @Test func `whoever has asked nothing for a while leaves first, the longest silent before others`() {
        let occupants = [
            Self.quiet(500, ofHostWith: 100), Self.quiet(3, ofHostWith: 1, hasAsked: false), Self.quiet(9, ofHostWith: 1, hasAsked: false),
            Self.quiet(1, ofHostWith: 1, hasAsked: false),
        ]
        #expect(Self.leaving(occupants) == [2])
        #expect(Self.leaving(occupants, 5) == [2, 1])
    }

    @Test func `then the host that has the most gives up its idle connections, the longest idle before others`() {
        let occupants = [
            Self.quiet(900, ofHostWith: 2), Self.quiet(80, ofHostWith: 4, isServed: true), Self.quiet(5, ofHostWith: 4),
            Self.quiet(10, ofHostWith: 4), Self.quiet(90, ofHostWith: 4, isServed: true),
        ]
        #expect(Self.leaving(occupants, 4) == [3, 2])
    }

    /// One client too many cut served watches without end.
    @Test func `of connections that are being served one leaves, and only for a host that has fewer`() {
        let served = (1...4).map { Self.quiet($0, ofHostWith: 4, isServed: true) }
        #expect(Self.leaving(served, 4, forOneOf: 3) == [3])
        #expect(Self.leaving(served, 4, forOneOf: 4).isEmpty)
    }

    @Test func `nobody gets a reserved place`() {
        var reserved = Self.quiet(900, ofHostWith: 9)
        reserved.isReserved = true
        #expect(Self.leaving([reserved, Self.quiet(1, ofHostWith: 2)], 4) == [1])
        #expect(Self.leaving([reserved], 4).isEmpty)
    }

    @Test func `newcomers are left alone unless they are many`() {
        let settled = (1...8).map { Self.quiet($0, ofHostWith: 10) }
        let newcomer = Self.quiet(0, ofHostWith: 10, hasAsked: false)
        #expect(Self.leaving(settled + [newcomer, newcomer]) == [7])
        #expect(Self.leaving(settled + [newcomer, newcomer, newcomer]) == [8])
    }

    @Test func `the addresses of one IPv6 network count as one host`() throws {
        let hosts = ConnectionHosts()
        let addresses = ["2001:db8::1", "2001:db8::2:1", "2001:db8:0:1::1"].map { SocketAddress(numericHost: $0, port: 1) }
        let joined = addresses.map { hosts.join($0) }
        #expect(joined.map(\.connections) == [2, 2, 1])
        hosts.leave(joined[0])
        #expect(joined[1].connections == 1 && hosts.join(addresses[0]) === joined[1])
    }
}
