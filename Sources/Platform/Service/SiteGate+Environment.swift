import CommandLine
import EtcdBase
import EtcdHTTP

extension SiteGate {
    /// For the services beside a cluster, which have no flags for this and read the variables of a member.
    package static func ofEnvironment(hasStatusPages: Bool = true) -> SiteGate {
        func list(_ name: String) -> [String] {
            let text: String = ProcessEnvironment.all.first { $0.name == name }?.value ?? ""
            return text.split(separator: ",").map { String($0).withoutOuterWhitespace }
        }
        var rules: SiteRules = SiteRules(cors: list("ETCD_CORS"), hostWhitelist: list("ETCD_HOST_WHITELIST"), from: .variables)
        rules.hasStatusPages = hasStatusPages
        return SiteGate(rules)
    }
}
