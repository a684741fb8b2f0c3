import BackupService
import CommandLine
import DataFiles
import EtcdBase
import EtcdSystem
import KeyTools
import MemberFlags
import Offline
import Restoration
import TextFormats

/// The snapshot, data directory or backup location that `etcd-admin restore` is given, with the flags that say how to read it.
struct RestoreSource {
    /// As the user has named it.
    let label: String
    /// Nil for a backup location.
    let path: String?
    /// Nil: the default, which also exceeds the plan's revision, the replaced data and the kept copies.
    private let revisionBump: UInt64?
    private let command: CommandContext

    static let flags: [CommandFlag] = [
        .string("at", "restore the backup or recorded state of this time, as etcd-backup fetch selects it; the argument is then the backup location"),
        .string("cluster", "with --at, the ID of the cluster whose backups are used"),
    ]

    init(_ admin: AdminContext) throws(ExitError) {
        command = admin.command
        guard let bump = UInt64(exactly: admin.command.int("bump-revision")) else {
            throw .arguments("--bump-revision is \(admin.command.int("bump-revision")): it cannot be negative")
        }
        revisionBump = admin.command.invocation.isGiven("bump-revision") ? bump : nil
        if command.invocation.isGiven("at") {
            guard !command.text("at").isEmpty else { throw .arguments("--at is empty: give a date, revision:NUMBER, or now for the newest backup") }
            let usual = command.arguments.isEmpty ? try Self.usualLocation(admin) : nil
            label = if let usual { usual } else { try admin.argument("the folder or the bucket with the backups") }
            path = nil
            return
        }
        label = try admin.argument("the snapshot file")
        guard let machine = admin.machine, label.hasPrefix("/members/"), Files.stamp(label) == nil else {
            if Files.stamp(DataPaths(label).member) == nil { try admin.checkSnapshot(label) }
            path = label
            return
        }
        guard label == "/members/" + machine.name else {
            throw .arguments("the member on this machine is \(machine.name), so run this command on the machine that has \(GoText.quote(label))")
        }
        path = machine.settings.dataDirectory
    }

    /// The unit's backups are of this machine's cluster, so they are no default for another one.
    private static func usualLocation(_ admin: AdminContext) throws(ExitError) -> String? {
        if let named = Variables(ProcessEnvironment.all)["ETCD_BACKUP_TO"] { return named }
        guard admin.machine != nil else { return nil }
        do throws(UsageError) { return try BackupUnit()?.place } catch { throw .arguments(error.message) }
    }

    func isOwnData(_ directories: MemberDirectories) -> Bool { path.map(directories.contains) ?? false }

    /// Shows the plan, builds the new data, and stops the members. They keep serving during the build, unless the data comes from one of them.
    /// Returns false after a dry run. `own`: what that member has.
    func prepare(
        _ replacement: DataReplacement, _ members: RestoredMembers, _ plan: RestorePlan, own: StoredAmount? = nil, token: String?,
        replaces: ClusterID? = nil, stop: () throws(ExitError) -> Void
    ) throws(ExitError) -> Bool {
        let fetched: String = RestoreMarks(replacement.directories.path(replacement.names[0])).folder + "/fetched.db"
        defer { try? Files.remove(fetched) }
        if path == nil { try fetch(to: fetched) }
        func build(above revision: Int64, isApproved: (DataSummary?) -> Bool = { _ in true }) throws(ExitError) {
            try offline { () throws(ToolError) in
                try replacement.prepare(
                    snapshot: path ?? fetched, voters: members.voters, learners: members.learners, token: token,
                    revisionBump: revisionBump ?? SnapshotRestore.defaultRevisionBump, replacedRevision: revision,
                    skipsHashCheck: command.bool("skip-hash-check"), identityPath: command.text("identity"),
                    takesUncommitted: command.bool("with-uncommitted"), replaces: replaces, isApproved: isApproved)
            }
        }
        var knownRevision: Int64 { revisionBump == nil ? max(plan.present?.revision ?? 0, replacement.directories.knownRevision) : 0 }
        if let path, isOwnData(replacement.directories) {
            guard try plan.approve(own ?? StoredAmount(directory: path), command) else { return false }
            try stop()
            try build(above: knownRevision)
            return true
        }
        let assumed: Int64 = knownRevision
        var approval: Result<Bool, ExitError> = .success(false)
        try build(above: assumed) { summary in
            approval = Result { () throws(ExitError) in try plan.approve(summary.map(StoredAmount.init), command) }
            // The build explains what is wrong with a file that cannot be read.
            return (try? approval.get()).map { $0 || summary == nil } ?? false
        }
        guard try approval.get() else { return false }
        try stop()
        // A member that has not answered for the plan shows its revision only once it has stopped.
        let found: Int64 = knownRevision
        guard found - assumed > SnapshotRestore.defaultRevisionBump / 2 else { return true }
        try offline { () throws(ToolError) in try replacement.discardPrepared() }
        try build(above: found)
        return true
    }

    private func fetch(to file: String) throws(ExitError) {
        let passed: [String] = ["at", "cluster", "identity"].filter { !command.text($0).isEmpty }.map { "--\($0)=\(command.text($0))" }
        // Without --to, fetch finds the usual location too, together with the settings for its bucket.
        let status = BackupProgram.fetch(command.arguments.map { "--to=" + $0 } + passed + [file])
        Signals.block()
        guard status == 0 else { throw .refusal("no backup was fetched from \(label)") }
    }
}
