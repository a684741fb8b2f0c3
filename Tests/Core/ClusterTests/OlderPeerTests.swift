import EtcdBase
import Membership
import Testing

@Suite struct OlderPeerTests {
    @Test(arguments: ["3.3.27", "3.4.43", "3.5.0", "3.5.29", "3.6.0", "3.6.10"])
    func `a release before the fix in its minor release is older`(release: String) throws {
        let version = try #require(Version(release))
        #expect(OlderPeer(MemberID(1), upstreamRelease: version)?.release == version)
    }

    @Test(arguments: ["3.4.44", "3.5.30", "3.5.31", "3.6.11", "3.7.0", "3.8.0-alpha.0", "4.0.0"])
    func `a release with the fix is not older`(release: String) throws {
        let version = try #require(Version(release))
        #expect(OlderPeer(MemberID(1), upstreamRelease: version) == nil)
    }
}
