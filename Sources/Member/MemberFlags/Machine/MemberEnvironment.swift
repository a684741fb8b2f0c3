import CommandLine
import EtcdBase
import EtcdSystem

/// The variables of the member on this machine, as a tool finds them: in its own environment, as in a container, or in the file of the systemd unit.
package struct MemberEnvironment {
    package private(set) var variables: Variables = .init(ProcessEnvironment.all)
    /// Nil: all of them are in the environment.
    package let file: String?

    private static let unitFile: String = "/etc/default/etcd"

    package var dataDirectory: String? { variables["ETCD_DATA_DIR"] }

    package init() throws(UsageError) {
        let usesUnit: Bool = variables["ETCD_DATA_DIR"] == nil && Files.stamp(Self.unitFile) != nil
        file = variables["ETCD_ENVIRONMENT_FILE"] ?? (usesUnit ? Self.unitFile : nil)
        if let file { try variables.take(file: file) }
        if let dataDirectory { try Variables.checkDirectory(dataDirectory, namedBy: "ETCD_DATA_DIR") }
    }
}

/// How the tools on a machine that `etcd-admin` has set up reach their cluster, and log in as root.
package struct LocalLogin {
    /// The own member is first.
    package let endpoints: [String]
    /// Nil if clients use no TLS. `besidePassword` is a certificate that names no user, for a cluster that demands one of every client.
    package let files: (authorities: String, root: String, besidePassword: String?)?

    /// Nil unless this user can read the machine's credentials, and each of `given` is a member of its cluster.
    package init?(endpoints given: [String]) {
        guard let directory = (try? MemberEnvironment())?.dataDirectory, let credentials = try? MachineCredentials(in: directory) else { return nil }
        let own: MachineSettings = credentials.settings
        let others = credentials.members.filter { $0.name != own.name }.flatMap(\.peerURLs).compactMap(own.clientURL(ofPeer:))
        if !given.isEmpty {
            let further = ((try? credentials.authorities())?.names ?? []).map(\.host).filter { !$0.hasPrefix("*") }
            let aliases = ["127.0.0.1", "localhost", own.address, own.boundAddress.hostText] + further
            let known = (own.clientURLs + others + aliases.map(own.clientURL(at:))).flatMap { [$0.text, $0.address] }
            guard given.allSatisfy({ known.contains($0.withoutOuterWhitespace) }) else { return nil }
        }
        own.declarePublicHost()
        endpoints = ([own.clientURLs[0]] + others).map(\.text)
        files =
            own.isInsecure ? nil : (credentials.authoritiesFile, credentials.rootFile, own.shared.demandsCertificate ? credentials.memberFile : nil)
    }
}
