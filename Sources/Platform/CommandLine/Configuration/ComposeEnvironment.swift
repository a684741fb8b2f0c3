/// The variables of a container of our Compose files, which hand all of `compose/.env` to the members and to their tools.
///
/// That file is for the whole cluster, so this picks what is meant for one program. Compose cannot: it has no conditions. The variables that
/// the Compose files add have a prefix of their own, which other images ignore without a warning.
package struct ComposeEnvironment {
    /// The Compose command for this project, such as `docker compose -p etcd`. All our Compose files set it.
    private static let commandVariable: String = "ETCDCOMPOSE_COMMAND"
    /// Set by the Compose files that read `compose/.env`, and by `make`. It names the user's settings that they overrule.
    private static let ignoredVariable: String = "ETCDCOMPOSE_IGNORED"
    /// ETCD_ROOT_PASSWORD as Compose sees it, so also from the shell. Under its own name, an empty one would hide that of a file.
    private static let passwordVariable: String = "ETCDCOMPOSE_ROOT_PASSWORD"

    /// These are for Compose, for `make` or for another service. One that ends in an underscore stands for all that begin with it.
    private static let ofOthers: [String] = [
        "BACKUP_", "BIND_ADDRESS", "CONFD_", "DIST", "ENGINE", "HOSTS", "IMAGE", "MEMBER_IMAGE", "MEMORY", "METAD_", "OWNER", "PEER_PORT", "PORT",
        "PROGRAMS", "PROJECT", "RUN", "SNAPSHOT_FOLDER", "SUBNET",
    ].map { "ETCD_" + $0 }

    /// With those for this member alone, such as ETCD1_LOG_LEVEL, under their usual names.
    package private(set) var ofMember: Variables

    /// Nil outside such a container.
    package init?(_ given: Variables = Variables(ProcessEnvironment.all)) {
        guard given.names.contains(Self.ignoredVariable) || given[Self.commandVariable] != nil else { return nil }
        ofMember = given
        ofMember["ETCD_ROOT_PASSWORD"] = given[Self.passwordVariable] ?? given["ETCD_ROOT_PASSWORD"]
        let own: String = (given["ETCD_NAME"] ?? "etcd").uppercased() + "_"
        // Compose has passed on the priority already, and has preferred the shell's.
        for name in given.names where own != "ETCD_" && name.hasPrefix(own) && name != own + "LEADER_PRIORITY" {
            if let value = given[name] { ofMember["ETCD_" + name.dropFirst(own.count)] = value }
        }
        for name in ofMember.names where Self.isOfOthers(name) { ofMember[name] = nil }
    }

    private static func isOfOthers(_ name: String) -> Bool { ofOthers.contains { $0.hasSuffix("_") ? name.hasPrefix($0) : name == $0 } }

    /// How a command that advice prints begins. Nil for a local process of `make`.
    package var command: String? { ofMember[Self.commandVariable] }

    /// The command that runs the service `etcd-admin`. Nil for a local process of `make`.
    package var adminCommand: String? { command.map { $0 + " run --rm etcd-admin" } }

    /// False for the files in `compose/examples`, which do not read `compose/.env`.
    package var isOfRepository: Bool { command != nil && ofMember.names.contains(Self.ignoredVariable) }

    package var warnings: [String] {
        let lists: [String] = [Self.ignoredVariable, Self.ignoredVariable + "_TLS"].compactMap { ofMember[$0] }
        return lists.flatMap { $0.split(whereSeparator: \.isWhitespace) }.map { name in
            "ETCD_\(name) of compose/.env or the shell is ignored, because the Compose file sets it for each member; "
                + "ETCD0_\(name) in compose/.env changes it for etcd0"
        }
    }

    /// With which the tools sign in as root, unless they are given another login.
    package var rootPassword: String? {
        guard let path = ofMember["ETCD_ROOT_PASSWORD_FILE"] else { return ofMember["ETCD_ROOT_PASSWORD"] }
        return (try? Variables.contents(of: path, namedBy: "ETCD_ROOT_PASSWORD_FILE")).map { String(decoding: $0, as: UTF8.self) }
    }
}
