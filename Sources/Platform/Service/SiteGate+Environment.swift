import CommandLine
import EtcdBase
import EtcdHTTP

extension SiteGate {
    /// For the services beside a cluster, which have no flags for this and read the variables of a member. Nil: they serve every page and name.
    package static func ofEnvironment() -> SiteGate? {
        func list(_ name: String) -> [String] {
            let text: String = ProcessEnvironment.all.first { $0.name == name }?.value ?? ""
            return text.split(separator: ",").map { String($0).withoutOuterWhitespace }
        }
        // A misspelt value leaves the door closed.
        guard let value = list("ETCD_REFUSE_FOREIGN_SITES").first, !["", "0", "f", "false"].contains(value.lowercased()) else { return nil }
        return SiteGate(SiteRules(cors: list("ETCD_CORS"), hostWhitelist: list("ETCD_HOST_WHITELIST")))
    }
}
