import EtcdBase
import EtcdNetwork
import EtcdSystem
import Testing

@Suite struct ResolverTests {
    @Test func `numeric hosts need no lookup`() throws {
        #expect(try Resolver.resolveNow("127.0.0.1", port: 7) == [.loopback(port: 7)])
        #expect(try Resolver.resolveNow("[::1]", port: 7).map(\.description) == ["[::1]:7"])
    }

    @Test func `localhost is resolved without a name server`() throws {
        let addresses = try Resolver.resolveNow("localhost", port: 2379)
        #expect(addresses.contains(.loopback(port: 2379)) || addresses.contains { $0.description == "[::1]:2379" })
    }

    @Test func `a name that can't exist is an error that names it`() {
        #expect(throws: ResolveError(name: "no such name.invalid", reason: "no such host")) {
            try Resolver.resolveNow("no such name.invalid", port: 1)
        }
    }

    @Test func `without a file the server is this machine and the domain is that of its name`() {
        let configuration = ResolverConfiguration([], hostName: "db1.example.test")
        #expect(configuration.servers.map(\.description) == ["127.0.0.1:53", "[::1]:53"])
        #expect(configuration.timeout == .seconds(5) && configuration.attempts == 2)
        #expect(configuration.candidates(for: "a") == ["a.example.test", "a"])
    }

    @Test func `the file is read with the bounds of glibc`() {
        let file = """
            ; a comment
            nameserver 10.0.0.1 # the first\r
            nameserver a.name
            nameserver\tfd00::1
            nameserver 10.0.0.3
            nameserver 10.0.0.4
            domain ignored.test
            search one.test. . two.test
            options ndots:2 timeout:99999999999999999999 unknown
            options attempts:0 rotate use-vc
            """
        let configuration = ResolverConfiguration(Array(file.utf8))
        #expect(configuration.servers.map(\.description) == ["10.0.0.1:53", "[fd00::1]:53", "10.0.0.3:53"])
        #expect(configuration.timeout == .seconds(30) && configuration.attempts == 1 && configuration.rotates && configuration.usesTCP)
        #expect(configuration.candidates(for: "a.b") == ["a.b.one.test", "a.b.two.test", "a.b"])
        #expect(configuration.candidates(for: "a.b.c") == ["a.b.c", "a.b.c.one.test", "a.b.c.two.test"])
        #expect(configuration.candidates(for: "a.") == ["a"])
        let changed = ResolverConfiguration(Array(file.utf8), localDomain: "three.test", options: "ndots:0")
        #expect(changed.candidates(for: "a") == ["a", "a.three.test"])
    }

    @Test func `the hosts file gives all addresses of a name, in any letter case`() {
        let hosts = HostsFile(Array("10.0.0.1 One one.test # two\n#10.0.0.2 one\nfd00::1\tone\nnonsense one\n".utf8))
        #expect(hosts.addresses(of: "ONE.").map(\.description) == ["10.0.0.1:0", "[fd00::1]:0"])
        #expect(hosts.addresses(of: "two").isEmpty)
        #expect(hosts.addresses(of: "localhost").contains(.loopback(port: 0)))
        #expect(hosts.names(of: .ipv4(0x0A00_0001, port: 9)) == ["One", "one.test"])
    }
}
