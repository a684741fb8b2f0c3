import EtcdBase
import EtcdSystem
import TestSupport
import Testing

@testable import BackupService

/// What cannot be tried against a server: Amazon's own addresses. `test_backup_s3.py` compares the rest with botocore.
@Suite struct AWSConfigurationTests {
    private let directory: TemporaryDirectory

    init() throws { directory = try TemporaryDirectory() }

    private func configuration(_ profile: String, _ variables: [(name: String, value: String)] = []) throws -> AWSConfiguration {
        try Files.replace("\(directory.path)/config", with: Bytes("[default]\n" + profile))
        return try AWSConfiguration(AWSEnvironment([("HOME", directory.path), ("AWS_CONFIG_FILE", "~/config")] + variables))
    }

    private func location(_ bucket: String, _ profile: String) throws -> S3Location {
        let configuration = try configuration(profile)
        return try S3Location(.init(name: bucket, prefix: "", partBytes: 0, environment: configuration.environment), configuration)
    }

    @Test func `addresses at Amazon are those that botocore chooses`() throws {
        let cases: [(String, String, String, String)] = [
            ("backups", "", "https://backups.s3.amazonaws.com", "sts.amazonaws.com"),
            ("backups", "region=us-east-1", "https://backups.s3.amazonaws.com", "sts.us-east-1.amazonaws.com"),
            (
                "backups", "region=us-east-1\ns3=\n us_east_1_regional_endpoint=regional", "https://backups.s3.us-east-1.amazonaws.com",
                "sts.us-east-1.amazonaws.com"
            ),
            ("backups", "region=aws-global", "https://backups.s3.amazonaws.com", "sts.amazonaws.com"),
            ("backups", "region=eu-west-1", "https://backups.s3.eu-west-1.amazonaws.com", "sts.eu-west-1.amazonaws.com"),
            ("backups", "region=eu-west-1\ns3=\n addressing_style=path", "https://s3.eu-west-1.amazonaws.com/backups", "sts.eu-west-1.amazonaws.com"),
            ("my.backups", "region=eu-west-1", "https://s3.eu-west-1.amazonaws.com/my.backups", "sts.eu-west-1.amazonaws.com"),
            ("Backups_1", "region=eu-west-1", "https://s3.eu-west-1.amazonaws.com/Backups_1", "sts.eu-west-1.amazonaws.com"),
            ("backups", "region=cn-north-1", "https://backups.s3.cn-north-1.amazonaws.com.cn", "sts.cn-north-1.amazonaws.com.cn"),
            ("backups", "region=eusc-de-east-1", "https://backups.s3.eusc-de-east-1.amazonaws.eu", "sts.eusc-de-east-1.amazonaws.eu"),
            ("backups", "region=us-iso-east-1", "https://backups.s3.us-iso-east-1.c2s.ic.gov", "sts.us-iso-east-1.c2s.ic.gov"),
            ("backups", "region=fips-us-east-2", "https://backups.s3-fips.us-east-2.amazonaws.com", "sts-fips.us-east-2.amazonaws.com"),
            (
                "backups", "region=us-gov-west-1\nuse_fips_endpoint=true", "https://backups.s3-fips.us-gov-west-1.amazonaws.com",
                "sts.us-gov-west-1.amazonaws.com"
            ),
            (
                "backups", "region=us-east-1\nuse_dualstack_endpoint=true", "https://backups.s3.dualstack.us-east-1.amazonaws.com",
                "sts.us-east-1.api.aws"
            ),
            (
                "backups", "region=eu-west-1\ns3=\n use_dualstack_endpoint=true", "https://backups.s3.dualstack.eu-west-1.amazonaws.com",
                "sts.eu-west-1.amazonaws.com"
            ),
            (
                "backups", "region=eu-west-1\ns3=\n use_accelerate_endpoint=true", "https://backups.s3-accelerate.amazonaws.com",
                "sts.eu-west-1.amazonaws.com"
            ),
        ]
        for (bucket, profile, url, sts) in cases {
            #expect(try location(bucket, profile).address() == WebAddress(url), "\(profile)")
            #expect(try AWSRegion(nil, configuration(profile)).stsHost == sts)
        }
    }

    @Test func `a bucket with dots is named in the host only without TLS`() throws {
        let virtual = "\ns3=\n addressing_style=virtual"
        #expect(try location("my.backups", "endpoint_url=https://s3.test" + virtual).address() == WebAddress("https://s3.test/my.backups"))
        #expect(try location("my.backups", "endpoint_url=http://s3.test" + virtual).address() == WebAddress("http://my.backups.s3.test"))
    }

    @Test func `a redirect changes the region in the host, and cannot name another domain`() throws {
        var location = try location("backups", "")
        let moves = ["example.test/", "us-east-1", "eu-west-1"].map { location.move(to: $0) }
        #expect(moves == [false, false, true])
        #expect(try location.address() == WebAddress("https://backups.s3.eu-west-1.amazonaws.com"))
    }

    @Test func `configured endpoints can be ignored`() throws {
        let ignoring = try configuration("ignore_configured_endpoint_urls = True", [("AWS_ENDPOINT_URL", "http://s3.test")])
        #expect(try ignoring.endpoint(of: "s3") == nil)
    }

    @Test func `pauses double up to 20 seconds, vary, and respect Retry-After`() {
        func pause(_ attempt: Int, _ retryAfter: String? = nil, random: UInt64 = 0) -> Int64 {
            RetryPolicy.pause(after: attempt, retryAfter: retryAfter, random: random).milliseconds
        }
        #expect([1, 2, 3, 7, 1000].map { pause($0) } == [500, 1000, 2000, 20_000, 20_000])
        #expect(pause(2, random: 499) == 501)
        #expect(["3", "99999", "soon"].map { pause(1, $0) } == [3000, 20_000, 500])
    }

    @Test func `a command is split as a shell does it`() {
        #expect(ShellWords.split(#"a\ b "c \"d\e" 'f\' "" g"h"i"#) == ["a b", #"c "d\e"#, #"f\"#, "", "ghi"])
        #expect(ShellWords.split("a 'b") == nil)
    }
}
