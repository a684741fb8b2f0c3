import EtcdBase
import EtcdSystem

/// Where the requests for a bucket go: the server, and whether the bucket is named in the host or in the path. The choice is botocore's.
struct S3Location {
    private let bucket: String
    private(set) var region: AWSRegion
    /// Nil for Amazon.
    private let endpoint: WebAddress?
    /// `auto`, `virtual` or `path`.
    private let style: String
    private let prefersGlobal: Bool
    private let isAccelerated: Bool

    init(_ settings: StorageSettings.Bucket, _ configuration: AWSConfiguration) throws(BackupFailure) {
        let profile = configuration.profile
        bucket = settings.name
        region = try AWSRegion(settings.region, configuration)
        if let stack = profile["s3", "use_dualstack_endpoint"] { region.usesDualStack = stack.isTrue }
        var url = settings.endpoint
        if url == nil { url = try configuration.endpoint(of: "s3") }
        endpoint = try url?.webAddress()
        style = try (settings.addressingStyle ?? profile["s3", "addressing_style"])?.choice(of: "auto", "virtual", "path") ?? "auto"
        let east = configuration["s3_us_east_1_regional_endpoint"] ?? profile["s3", "us_east_1_regional_endpoint"]
        prefersGlobal = try east?.choice(of: "legacy", "regional") != "regional"
        let acceleration = profile["s3", "use_accelerate_endpoint"]
        isAccelerated = endpoint == nil && acceleration?.isTrue == true
        if let acceleration, isAccelerated, !Self.isHostLabel(bucket[...]) {
            throw acceleration.mistake("acceleration needs a bucket whose name has no dots or capitals")
        }
        if endpoint == nil, bucket.hasSuffix("--x-s3") {
            throw BackupFailure(.storage, "\"\(bucket)\" is a directory bucket (S3 Express), which is not supported; use a general purpose bucket")
        }
    }

    /// The bucket's own URL, below which its objects are.
    func address() throws(BackupFailure) -> WebAddress {
        let scheme = endpoint?.server.scheme.rawValue ?? "https"
        let host = endpoint?.hostField ?? region.s3Host(prefersGlobal: prefersGlobal, isAccelerated: isAccelerated)
        let path = endpoint?.path ?? ""
        let url = isVirtual ? "\(scheme)://\(bucket).\(host)\(path)" : "\(scheme)://\(host)\(path)/\(WebAddress.encoded(strictly: bucket))"
        return try Setting(url, from: "the URL of the bucket in region \(region.name)").webAddress()
    }

    /// The bucket is named in the host.
    var isVirtual: Bool {
        guard let server = endpoint?.server else { return (style != "path" || isAccelerated) && Self.isHostLabel(bucket[...]) }
        guard style == "virtual", SocketAddress(numericHost: server.host, port: 0) == nil else { return false }
        // A wildcard certificate covers one label, so a name with dots is usable only without TLS.
        if server.isTLS || !bucket.contains(".") { return Self.isHostLabel(bucket[...]) }
        return SocketAddress(numericHost: bucket, port: 0) == nil
            && bucket.split(separator: ".", omittingEmptySubsequences: false).allSatisfy { Self.isHostLabel($0, lengthMin: 1) }
    }

    /// Takes the region that the storage has named. False if that changes nothing, or is no region.
    mutating func move(to name: String) -> Bool {
        guard name != region.name, AWSRegion.isName(name) else { return false }
        (region.name, region.isGlobal) = (name, false)
        return true
    }

    private static func isHostLabel(_ name: Substring, lengthMin: Int = 3) -> Bool {
        (lengthMin...63).contains(name.utf8.count) && name.first != "-" && name.last != "-"
            && name.allSatisfy { $0.isASCII && ($0.isLowercase || $0.isNumber || $0 == "-") }
    }
}
