import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdSystem
import KeyTools
import TextFormats

/// The endpoints that a domain's DNS records list, for `--discovery-srv`.
enum DiscoveredEndpoints {
    /// As URLs, those with TLS first. `allowsPlain`: also those without TLS.
    static func find(_ domain: String, suffix: String, allowsPlain: Bool) throws(ExitError) -> [String] {
        let loop: EventLoop
        do throws(SystemError) { loop = try EventLoop() } catch { throw ExitError(ExitError.Status.error, "\(error)") }
        return try choose(ClusterRecords.find(.client, domain: domain, suffix: suffix, on: loop), allowsPlain: allowsPlain)
    }

    static func choose(_ records: ClusterRecords, allowsPlain: Bool) throws(ExitError) -> [String] {
        let usable = records.lookups.filter { $0.isTLS || allowsPlain }.flatMap(\.urls)
        for url in records.urls where !usable.contains(url) {
            Terminal.error("ignoring discovered insecure endpoint \(GoText.quote(url))\n")
        }
        guard usable.isEmpty else { return usable }
        let advice =
            records.urls.isEmpty
            ? "check the domain and --discovery-srv-name, or give --endpoints"
            : "only members without TLS are listed, which --insecure-discovery would allow"
        throw ExitError(ExitError.Status.error, "dns lookup errors: --discovery-srv finds no endpoint (\(records.seen)); \(advice)")
    }
}
