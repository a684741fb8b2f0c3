import CommandLine
import EtcdBase
import EtcdNetwork
import EtcdSystem

/// The settings of a member that `etcd-admin init` or `join` sets up.
extension EtcdConfiguration {
    /// Adds the variables that follow from the credentials in the data directory, if it has any. The user's own settings take precedence.
    static func credentials(completing variables: inout Variables, _ settings: FlagSettings) throws(UsageError) -> MachineCredentials? {
        func given(_ flag: String) -> String? { settings.text(flag).isEmpty ? variables[variable(flag)] : settings.text(flag) }
        guard given("config-file") == nil, let directory = given("data-dir"), let found = try MachineCredentials(in: directory) else { return nil }
        for (flag, value) in found.settings.defaults(found) where !settings.isSet(flag) && variables[variable(flag)] == nil {
            variables[variable(flag)] = value
        }
        variables[variable("join-when-added")] = nil
        return found
    }

    private static func variable(_ flag: String) -> String { EtcdFlags.set.definition(of: flag)?.environmentName(prefix: "ETCD") ?? "" }

    mutating func take(_ found: MachineCredentials) {
        credentials = found
        credentials?.advertisedHosts = (advertiseClientURLs + advertisePeerURLs).filter { !$0.isUnix }.map(\.host)
        found.settings.declarePublicHost()
        awaitsSetup = true
        (initialCluster, initialClusterState, discovery) = (found.members, .existing, nil)
        clientSecurity.hasOwnAuthority = clientSecurity.authoritiesFile == found.authoritiesFile
        peerSecurity.hasOwnAuthority = peerSecurity.authoritiesFile == found.authoritiesFile
        guard clientSecurity.hasOwnAuthority, !clientSecurity.requiresClientCertificate else { return }
        clientSecurity.requiresClientCertificate = found.settings.shared.demandsCertificate
        clientSecurity.unitOfUsers = found.settings.shared.ignoresForeignLogins ? MachineCredentials.unitOfUsers : nil
    }

    /// Names the command for a member of `etcd-admin` whose machine no longer has its address. Nil otherwise.
    package var lostAddressAdvice: String? {
        guard let own = credentials?.settings, listenPeerURLs.contains(where: { $0.host == own.boundAddress.hostText }),
            own.boundAddress.isOfOtherMachine
        else { return nil }
        let admin = ComposeEnvironment()?.adminCommand ?? "etcd-admin"
        let lead = "\(own.boundAddress.hostText) is not an address of this machine. If the address has changed, run `\(admin) move \(own.name)="
        guard own.listenAddress == nil else { return lead + "\(own.address) --listen NEW_ADDRESS` here" }
        return lead + "NEW_ADDRESS` on every member's machine, with NAME=ADDRESS for each member that has moved"
    }
}
