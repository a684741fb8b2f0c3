import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdNetwork
import EtcdSystem
import EtcdWire
import KeyTools
import MemberFlags
import Offline
import Restoration

/// `etcd-admin init` beside the data of a member whose settings the user manages: gives that member credentials of its own CA, and changes no data.
///
/// `AdoptionChecks` says what has to be true first.
struct Adoption {
    private let invocation: Invocation
    private let environment: MemberEnvironment
    private let flags: EtcdConfiguration
    /// The user's variables that the credentials replace. The log stays where it is.
    private static let replaced: [String] = MachineSettings.ownVariables.filter { $0 != "ETCD_WAL_DIR" }

    /// Nil if there is nothing to adopt.
    init?(_ invocation: Invocation) throws(ExitError) {
        let environment = try usage { () throws(UsageError) in try MemberEnvironment() }
        guard let directory = environment.dataDirectory, Files.stamp(DataPaths(directory).member) != nil else { return nil }
        let present = try usage { () throws(UsageError) in try MachineCredentials(in: directory) }
        // With credentials, this may be the repetition of an interrupted adoption.
        guard present.map({ $0.settings.isAdopted && (invocation.isGiven("ca-key") || invocation.isGiven("ca")) }) ?? true else { return nil }
        if environment.variables["ETCD_CONFIG_FILE"] != nil {
            throw .refusal("the member in \(directory) has ETCD_CONFIG_FILE. To adopt it, first give it its settings as ETCD_ variables")
        }
        let arguments = environment.file.map { ["--environment-file", $0] } ?? []
        let found = try usage { () throws(UsageError) in try EtcdInvocation(arguments: arguments, environment: ProcessEnvironment.all) }
        guard case .serve(let flags, _) = found else { return nil }
        (self.invocation, self.environment, self.flags) = (invocation, environment, flags)
    }

    func run() throws(ExitError) {
        guard flags.credentials == nil || environment.variables["ETCD_PEER_TRUSTED_CA_FILE"] != nil else {
            return Terminal.print("\(flags.name) already has its credentials from etcd-admin. Restart it if it has not started with them yet\n")
        }
        if let flag = ["insecure", "listen", "ports"].first(where: invocation.isGiven) {
            throw .refusal("\(flags.dataDirectory) has a member's data. An adopted member keeps its URLs, so leave out --\(flag)")
        }
        if flags.credentials == nil { try RestoreInterruption.watching { () throws(ExitError) in try writeCredentials() } }
        let remaining = try withFiles(changeSettings)
        let restart =
            ComposeEnvironment()?.command.map { "`\($0) up --detach --wait`" } ?? (environment.file == nil ? nil : "`systemctl restart etcd`")
        var lines = ["Adopted the member \(flags.name), which keeps its data, name and URLs"]
        if !remaining.isEmpty { lines.append("Remove these variables from the member's environment: " + remaining.joined(separator: " ")) }
        lines.append(InitCommand.keepingAdvice(MachineCredentials.path(in: flags.dataDirectory) + "/ca-keys.pem"))
        lines.append("Restart the member\(restart.map { " with " + $0 } ?? ""), and then do the same on the next machine")
        Terminal.print(lines.map { $0 + "\n" }.joined())
    }

    private func writeCredentials() throws(ExitError) {
        var checks = AdoptionChecks(flags)
        let authorities = try checks.checkFiles(ca: invocation.text("ca"), key: invocation.text("ca-key"))
        var settings = checks.settings()
        if let own = settings, !invocation.arguments.isEmpty, invocation.arguments.map({ $0.lowercased() }) != [own.name.lowercased(), own.address] {
            checks.note("Leave out the name and the address: the member is \(own.name) at \(own.address)")
        }
        let directories = try offline { () throws(ToolError) in
            var directories = try MemberDirectories(
                dataDirectory: flags.dataDirectory, name: flags.name, owner: FileOwner(of: DataPaths(flags.dataDirectory).member))
            directories.holdTheirLogs = true
            return directories
        }
        guard let authorities, let first = settings else {
            checks.checkLoginsWithOwnFiles(invocation)
            throw checks.refusal()
        }
        let replacement = try offline { () throws(ToolError) in try RestoreInterruption.replacement(directories, [flags.name]) }
        let trial = try withFiles { try MachineCredentials(at: replacement.stagedCredentials, first, authorities, members: []) }
        if let fault = try withFiles({ try trial.fault(ofCertificateBy: authorities) }) { checks.note("Use another CA, because " + fault) }
        let members = try checks.checkCluster(as: trial, invocation)
        guard checks.isComplete else { throw checks.refusal() }
        settings?.staysLearner = members.contains { $0.isLearner && $0.peerURLs.contains(first.peerURL.text) }
        let known = members.map { EtcdConfiguration.Member(name: $0.name, peerURLs: $0.peerURLs.compactMap { try? TransportURL($0) }) }
        _ = try withFiles { try MachineCredentials(at: replacement.stagedCredentials, settings ?? first, authorities, members: known) }
        try offline { () throws(ToolError) in try replacement.addCredentials() }
    }

    /// Returns the variables that are in no file which this command can change.
    private func changeSettings() throws -> [String] {
        var remaining = Self.replaced.filter { Variables(ProcessEnvironment.all)[$0] != nil }
        if let file = environment.file {
            try VariablesFile(file, environment.variables).hand(over: flags.dataDirectory, clearing: Self.replaced)
            return []
        }
        guard ComposeEnvironment() != nil, Files.stamp(".env") != nil else { return remaining }
        var given = Variables([])
        try given.take(file: ".env")
        // The tools of `machine.yml` log in with the credentials too, and it derives the URLs from MACHINE_IP.
        let ofTools = ["ETCDCTL_", "ETCD_BACKUP_"].flatMap { prefix in ["CACERT", "CERT", "KEY"].map { prefix + $0 } }
        try VariablesFile(".env", given).append(clearing: Self.replaced + ofTools + ["MACHINE_IP"])
        remaining.removeAll { given[$0] != nil || $0.hasSuffix("_URLS") && given["MACHINE_IP"] != nil }
        return remaining
    }
}
