import EtcdBase
import EtcdSystem
import MemberFlags
import Testing

@testable import Joining

/// Which DNS records are members, and which of them is this one.
@Suite struct FoundersInDNSTests {
    private func place(_ url: String, _ addresses: String...) throws -> FoundersInDNS.Place {
        let url = try TransportURL(url)
        return FoundersInDNS.Place(url: url, addresses: addresses.map { SocketAddress(numericHost: $0, port: url.port)! })
    }

    private func judge(
        _ own: FoundersInDNS.Place, domain: String? = nil, _ records: FoundersInDNS.Place...
    ) -> Result<String, FoundersInDNS.Problem> {
        do throws(FoundersInDNS.Problem) {
            let members = try FoundersInDNS(name: "me", advertised: [own], domainOfCertificates: domain, plainRecords: "_etcd-server._tcp.x").members(
                records)
            return .success(members.flatMap { member in member.peerURLs.map { "\(member.name)=\($0.text)" } }.joined(separator: ","))
        } catch { return .failure(error) }
    }

    private func problem(_ result: Result<String, FoundersInDNS.Problem>) -> String? {
        if case .failure(let problem) = result { problem.text } else { nil }
    }

    @Test func `a member finds itself by address, by IPv6 address or by name, and keeps the record's text`() throws {
        let expected = "=http://m1.x:2380,me=http://m2.x:2380"
        let records = (try place("http://m1.x:2380", "10.0.0.1"), try place("http://m2.x:2380", "10.0.0.2", "fd00::2"))
        #expect(judge(try place("http://10.0.0.2:2380", "10.0.0.2"), records.0, records.1) == .success(expected))
        #expect(judge(try place("http://[fd00::2]:2380", "fd00::2"), records.0, records.1) == .success(expected))
        // Names that do not resolve yet.
        #expect(judge(try place("http://M2.x:2380"), try place("http://m1.x:2380"), try place("http://m2.x:2380")) == .success(expected))
    }

    @Test func `the port tells members of one machine apart`() throws {
        let records = (try place("http://a.x:1", "127.0.0.1"), try place("http://a.x:2", "127.0.0.1"))
        #expect(judge(try place("http://127.0.0.1:2", "127.0.0.1"), records.0, records.1) == .success("=http://a.x:1,me=http://a.x:2"))
    }

    @Test func `records that cannot be right are refused with the reason`() throws {
        let own = try place("http://10.0.0.2:2380", "10.0.0.2")
        #expect(problem(judge(own))!.contains("no SRV records"))
        #expect(problem(judge(own, try place("http://m1.x:2380", "10.0.0.1")))!.contains("cannot find local etcd member \"me\""))
        #expect(problem(judge(own, try place("https://m2.x:2380", "10.0.0.2")))!.contains("scheme mismatch"))
        let twice = judge(own, try place("http://a.x:2380", "10.0.0.2"), try place("http://b.x:2380", "10.0.0.2"))
        #expect(problem(twice)!.contains("2 SRV records are for this member"))
    }

    @Test func `where hosts have records of both kinds, this member's own addresses decide`() throws {
        let records = [try place("https://m1.x:1"), try place("https://m2.x:1"), try place("http://m1.x:2"), try place("http://m2.x:2")]
        #expect(judge(try place("https://m2.x:1"), records[0], records[1], records[2], records[3]) == .success("=https://m1.x:1,me=https://m2.x:1"))
        #expect(judge(try place("http://m2.x:2"), records[0], records[1], records[2], records[3]) == .success("=http://m1.x:2,me=http://m2.x:2"))
    }

    @Test func `a record without TLS brings nobody into a cluster with TLS`() throws {
        let own = try place("https://m1.x:1")
        let text = try #require(problem(judge(own, own, try place("https://m2.x:1"), try place("http://evil.org:2380"))))
        #expect(text.contains("the record _etcd-server._tcp.x names evil.org:2380"))
    }

    @Test func `without an authority of their own, members have to be hosts of the domain`() throws {
        let own = try place("https://m1.x.org:1")
        #expect(problem(judge(own, domain: "x.org", own, try place("https://evil.org:1")))!.contains("--peer-trusted-ca-file"))
        #expect(problem(judge(own, domain: "X.org", own, try place("https://m2.x.org:1"))) == nil)
        #expect(problem(judge(own, own, try place("https://other.org:1"))) == nil)
    }
}
