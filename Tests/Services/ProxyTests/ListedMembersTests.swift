import EtcdClientCore
import EtcdWire
import Testing

@testable import Proxy

@Suite struct ListedMembersTests {
    private func endpoints(voters: [[String]], learners: [[String]] = [], given: [String], isTLSDefault: Bool = false) -> [String] {
        let members: [Etcdserverpb.Member] = (voters + learners).enumerated().map { position, urls in
            var member: Etcdserverpb.Member = Etcdserverpb.Member()
            member.clientURLs = urls
            member.isLearner = position >= voters.count
            return member
        }
        let known: [Endpoint] = given.map { Endpoint($0) }
        return ListedMembers(members, isTLSDefault: isTLSDefault).endpoints(known: known, like: known).map(\.text)
    }

    @Test func `voters are added, known learners kept, and removed members forgotten`() {
        let found: [String] = endpoints(
            voters: [["http://a:1"], ["http://d:1"]], learners: [["http://b:1"], ["http://e:1"]], given: ["a:1", "b:1", "c:1"])
        #expect(found == ["a:1", "http://d:1", "b:1"])
    }

    @Test func `a new voter is reached neither without TLS nor at the proxy's own machine`() {
        let voters: [[String]] = [["https://a:1"], ["http://b:2", "https://localhost:1", "https://b:1"]]
        #expect(endpoints(voters: voters, given: ["a:1"], isTLSDefault: true) == ["a:1", "https://b:1"])
    }

    @Test func `an address that several members advertise is none of theirs`() {
        #expect(endpoints(voters: [["http://a:1", "http://all:1"], ["http://b:1", "http://all:1"]], given: ["a:1"]) == ["a:1", "http://b:1"])
    }

    @Test func `no endpoint is forgotten while a voter has not told its address`() {
        #expect(endpoints(voters: [["http://a:1"], []], given: ["a:1", "b:1"]) == ["a:1", "b:1"])
    }
}
