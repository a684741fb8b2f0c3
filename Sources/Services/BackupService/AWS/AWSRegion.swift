/// A region, and the host names of Amazon's services in it. Pure functions.
struct AWSRegion: Equatable {
    /// As it is signed.
    var name = "us-east-1"
    /// No region was chosen, so the services' global endpoints are used.
    var isGlobal = true
    var usesFIPS = false
    var usesDualStack = false

    /// The beginning of a region's name, its domain, and the domain of its dual-stack endpoints.
    private static let partitions = [
        ("cn-", "amazonaws.com.cn", "api.amazonwebservices.com.cn"), ("eusc-", "amazonaws.eu", "api.amazonwebservices.eu"),
        ("us-iso-", "c2s.ic.gov", "api.aws.ic.gov"), ("us-isob-", "sc2s.sgov.gov", "api.aws.scloud"),
        ("eu-isoe-", "cloud.adc-e.uk", "api.cloud-aws.adc-e.uk"), ("us-isof-", "csp.hci.ic.gov", "api.aws.hci.ic.gov"),
    ]

    /// `given` is the flag, which comes first.
    init(_ given: Setting?, _ configuration: AWSConfiguration) throws(BackupFailure) {
        usesFIPS = configuration["use_fips_endpoint"]?.isTrue ?? false
        usesDualStack = configuration["use_dualstack_endpoint"]?.isTrue ?? false
        guard let setting = given ?? configuration.region, setting.text != "aws-global" else { return }
        guard Self.isName(setting.text) else { throw setting.mistake("must be the name of a region, such as eu-west-1") }
        // Older tools choose FIPS endpoints by names such as fips-us-east-1 and us-east-1-fips.
        name = setting.text.replacing("fips-", with: "").replacing("-fips", with: "")
        usesFIPS = usesFIPS || name != setting.text
        isGlobal = false
    }

    /// Wider than Amazon's names, since other storages have regions such as `eu_1` or `zone:a`. None of these characters ends a host name.
    static func isName(_ text: String) -> Bool { text.isOneWord && text.allSatisfy { $0.isLetter || $0.isNumber || "-_.:".contains($0) } }

    private var partition: (String, String, String) { Self.partitions.first { name.hasPrefix($0.0) } ?? ("", "amazonaws.com", "api.aws") }

    /// Without the bucket. `prefersGlobal`: us-east-1 is reached through the endpoint without a region.
    func s3Host(prefersGlobal: Bool, isAccelerated: Bool) -> String {
        let stack = usesDualStack ? ".dualstack" : ""
        if isAccelerated { return "s3-accelerate\(stack).\(partition.1)" }
        if name == "us-east-1", prefersGlobal, !usesFIPS, !usesDualStack { return "s3.amazonaws.com" }
        return "s3\(usesFIPS ? "-fips" : "")\(stack).\(name).\(partition.1)"
    }

    var stsHost: String {
        if usesDualStack { return "sts\(usesFIPS ? "-fips" : "").\(name).\(partition.2)" }
        // The ordinary endpoints of GovCloud are its FIPS endpoints.
        if usesFIPS, !name.hasPrefix("us-gov-") { return "sts-fips.\(name).\(partition.1)" }
        return isGlobal ? "sts.amazonaws.com" : "sts.\(name).\(partition.1)"
    }
}
