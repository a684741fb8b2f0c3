import EtcdBase
import TestSupport
import Testing

@testable import Pods

struct PeerCertificatesTests {
    private static let missing = PeerCertificates.Authority(certificate: "", key: "")
    private let folders: [TemporaryDirectory]
    private let first: PeerCertificates
    private let second: PeerCertificates

    init() throws {
        folders = [try TemporaryDirectory(), try TemporaryDirectory()]
        first = PeerCertificates(directory: folders[0].path, name: "etcd-0", host: "etcd-0.here")
        second = PeerCertificates(directory: folders[1].path, name: "etcd-1", host: "etcd-1.here")
    }

    @Test func `a pod gives up its own CA for the shared one, and offers that again when it is lost`() throws {
        try second.prepare()
        let shared = try #require(try first.follow(Self.missing))
        #expect(try first.follow(shared) == nil)
        #expect(try second.follow(shared) == nil)
        try second.prepare()
        #expect(try second.follow(Self.missing) == shared)
    }

    @Test func `a damaged CA is not used`() throws {
        let own = try #require(try first.follow(Self.missing))
        let other = try #require(try second.follow(Self.missing))
        for (certificate, key) in [("text", "text"), (other.certificate, ""), ("", other.key), (other.certificate, own.key)] {
            #expect(try first.follow(.init(certificate: certificate, key: key)) == own)
        }
    }

    @Test func `a CA is replaced a month before it expires`() throws {
        let shared = try #require(try first.follow(Self.missing))
        let expiry = PeerCertificates.wallSeconds + 3650 * 86_400
        #expect(try first.follow(shared, now: expiry - 32 * 86_400) == nil)
        let renewed = try #require(try first.follow(shared, now: expiry - 29 * 86_400))
        #expect(renewed.key != shared.key)
    }
}
