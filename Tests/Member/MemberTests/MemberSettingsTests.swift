import CommandLine
import EtcdBase
import EtcdHTTP
import EtcdNetwork
import EtcdSystem
import MemberFlags
import Replica
import TestSupport
import Testing

@testable import Joining
@testable import Member
@testable import MemberData

/// What the flags mean to the parts of a member, at its start and when they change.
@Suite struct MemberSettingsTests {
    @Test func `settings without a certificate do not open a listener that demands one`() throws {
        let directory = try TemporaryDirectory()
        let (identity, _) = try SelfSignedCertificate.use(in: directory.path, hosts: ["localhost"], years: 1)
        var strict = EtcdConfiguration()
        strict.listenClientURLs = try TransportURL.list("https://127.0.0.1:2379")
        strict.clientSecurity.identity = identity
        strict.clientSecurity.authoritiesFile = identity.certificateFile
        strict.clientSecurity.requiresClientCertificate = true
        let security = try MemberSecurity(strict, logger: .silent)
        let without = security.use(EtcdConfiguration())
        #expect(without.contains("client-cert-auth") && without.contains("cert-file") && !without.contains("peer-cert-file"))
        var automatic = EtcdConfiguration()
        automatic.clientSecurity.isAutomatic = true
        #expect(security.use(automatic) == without, "the certificate that was given is none of the member's own")
        #expect(security.use(strict).isEmpty)
    }

    @Test func `any quota leaves room to map the database`() {
        var flags = EtcdConfiguration()
        flags.backendQuota = .max
        #expect(Bootstrap.mapBytes(flags, addressSpace: nil) == 64 << 30 + 64 << 20)
        #expect(Bootstrap.mapBytes(flags, addressSpace: 4 << 30) == 512 << 20)
        flags.backendQuota = 100 << 20
        #expect(Bootstrap.mapBytes(flags, addressSpace: nil) == 264 << 20)
    }

    @Test func `a member without a quota shows a negative one, as etcd`() {
        var flags = EtcdConfiguration()
        flags.backendQuota = nil
        #expect(ReplicaConfiguration(flags).quotaBytes == -1)
    }

    @Test func `the interval and the timeout of pings have an effect together`() throws {
        var flags = EtcdConfiguration()
        (flags.keepAliveInterval, flags.keepAliveTimeout) = (.seconds(5), .zero)
        let share = ConnectionShares(try #require(DescriptorBudget(limit: 1024)), hasScrapers: false).clients
        let one = HTTPLimits(flags, connections: share)
        #expect(one.keepaliveInterval == .seconds(7200) && one.keepaliveTimeout == .seconds(20))
        flags.keepAliveTimeout = .seconds(3)
        let both = HTTPLimits(flags, connections: share)
        #expect(both.keepaliveInterval == .seconds(5) && both.keepaliveTimeout == .seconds(3))
    }
}
