import CommandLine
import EtcdBase
import EtcdNetwork
import EtcdSystem
import KeyTools
import MemberFlags
import Offline
import Restoration

/// The steps that `init` and `join FILE` share: they check the machine, and put the member's credentials and data in place.
struct MachineSetup {
    let settings: MachineSettings
    let replacement: DataReplacement
    /// What the machine has before this command.
    let present: MachineCredentials?
    private let admin: AdminContext
    private let environment: MemberEnvironment

    static let listenFlag: CommandFlag = .string("listen", "behind NAT, the IP of this machine to listen on, or 0.0.0.0")

    var member: EtcdConfiguration.Member { EtcdConfiguration.Member(name: settings.name, peerURLs: [settings.peerURL]) }
    var directories: MemberDirectories { replacement.directories }

    /// Of the systemd unit. Its sample settings name the folder `m1` in it.
    private static let stateDirectory: String = "/var/lib/etcd"

    init(_ given: MachineSettings, _ admin: AdminContext) throws(ExitError) {
        var settings = given
        try usage { () throws(UsageError) in try settings.listen(on: admin.command.text("listen"), origin: "--listen") }
        (self.settings, self.admin) = (settings, admin)
        environment = try usage { () throws(UsageError) in try MemberEnvironment() }
        try Self.checkAddress(settings)
        let owner: FileOwner? = try admin.owner() ?? (environment.file == nil ? nil : .ofUnit)
        let path: String = try Self.dataDirectory(for: settings, environment, owner)
        present = try usage { () throws(UsageError) in try MachineCredentials(in: path) }
        var directories: MemberDirectories = try offline { () throws(ToolError) in
            try MemberDirectories(dataDirectory: path, name: settings.name, owner: owner ?? FileOwner(of: path))
        }
        directories.holdTheirLogs = true
        guard present != nil || !directories.hasData else {
            throw .refusal("\(path) has the data of a member whose settings you manage yourself. Use another data directory or volume")
        }
        // Those in the unit's file are overridden.
        if let name = MachineSettings.ownVariables.first(where: { Variables(ProcessEnvironment.all)[$0] != nil }) {
            throw .refusal("\(name) is set, and this command chooses that setting. Remove it from .env or the environment")
        }
        if let name = ["ETCD_CONFIG_FILE", "ETCD_WAL_DIR"].first(where: { [environment] in environment.variables[$0] != nil }) {
            throw .refusal("\(name) is set in \(environment.file ?? "the environment"), and may name a member's data. Remove it first")
        }
        replacement = try offline { () throws(ToolError) in try RestoreInterruption.replacement(directories, [settings.name]) }
    }

    /// Finds a command that is run on the wrong machine.
    static func checkAddress(_ settings: MachineSettings) throws(ExitError) {
        guard settings.boundAddress.isOfOtherMachine else { return }
        guard settings.listenAddress == nil else {
            throw .refusal("\(settings.boundAddress.hostText) is not an address of this machine. Give its own IP address with --listen")
        }
        throw .refusal(
            "\(settings.address), the address of \(settings.name), is not an address of this machine. If others reach the machine there through "
                + "NAT, add --listen with its own IP address")
    }

    /// Without the list, this member would accept certificates that the others reject.
    func checkRevocations(of shared: SharedMachineSettings) throws(ExitError) {
        guard let name = shared.revocationVariables.first(where: { environment.variables[$0] == nil }) else { return }
        throw .refusal("this cluster's members have a revocation list in \(name). Copy it to this machine, and set that variable")
    }

    private static func dataDirectory(for settings: MachineSettings, _ environment: MemberEnvironment, _ owner: FileOwner?) throws(ExitError)
        -> String
    {
        guard environment.file != nil || environment.dataDirectory != nil else {
            throw .arguments("this machine has no /etc/default/etcd. Install the package, or set ETCD_DATA_DIR for this command and for the member")
        }
        var path: String = environment.dataDirectory ?? stateDirectory + "/default"
        let isUnused: Bool = [DataPaths(path).member, path + "/credentials"].allSatisfy { Files.stamp($0) == nil }
        let isSample: Bool = environment.dataDirectory == nil || path == stateDirectory + "/m1" && environment.variables["ETCD_NAME"] != nil
        if environment.file != nil, isUnused, isSample { path = "\(stateDirectory)/\(settings.name)" }
        // The member's user must get through each folder that is made here.
        var missing: [String] = []
        while case let folder = missing.last.map(Files.directory) ?? path, Files.stamp(folder) == nil, !missing.contains(folder) {
            missing.append(folder)
        }
        try offline { () throws(ToolError) in
            try reported {
                try Files.makeDirectories(path)
                for folder in missing { try owner?.take(folder) }
            }
        }
        return path
    }

    func stage(_ authorities: MachineAuthorities, as settings: MachineSettings, members: [EtcdConfiguration.Member] = []) throws(ExitError)
        -> MachineCredentials
    {
        try withFiles { try MachineCredentials(at: replacement.stagedCredentials, settings, authorities, members: members) }
    }

    /// Stops a running member, which then starts again by itself. Returns the name under which its data is kept, if it had any.
    func install() throws(ExitError) -> String? {
        let earlier: ClusterID? = directories.owner(ofLog: settings.name)?.cluster
        try offline { () throws(ToolError) in try replacement.stopMembers(timeout: admin.wait) }
        RestoreInterruption.enter(.replacing)
        return try offline { () throws(ToolError) in
            if let file = environment.file { try reported { try VariablesFile(file, environment.variables).hand(over: directories.root) } }
            return try replacement.commitWithCredentials(keepingAs: earlier.map(MachineRestore.name))
        }
    }

    var startCommand: String {
        if let compose = ComposeEnvironment()?.command { return "`\(compose) up --detach --wait`" }
        return environment.file == nil ? "`etcd`, with the same ETCD_DATA_DIR and ETCD_JOIN_WHEN_ADDED=true" : "`systemctl enable --now etcd`"
    }
}

/// Reads settings whose mistakes end the tool.
func usage<Value>(_ body: () throws(UsageError) -> Value) throws(ExitError) -> Value {
    do throws(UsageError) { return try body() } catch { throw .arguments(error.message) }
}
