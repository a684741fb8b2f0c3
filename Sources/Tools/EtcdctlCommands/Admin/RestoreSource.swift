import CommandLine
import EtcdPlatform
import EtcdctlCore
import Offline
import Restoration

/// The snapshot or data directory that `etcd-admin restore` is given, with the flags that say how to read it.
struct RestoreSource {
    let path: String
    /// Nil: the default, which also exceeds the replaced data.
    private let revisionBump: UInt64?
    private let command: CommandContext

    init(_ admin: AdminContext) throws(ExitError) {
        command = admin.command
        path = try admin.argument("the snapshot file")
        guard let bump = UInt64(exactly: admin.command.int("bump-revision")) else {
            throw .arguments("--bump-revision is \(admin.command.int("bump-revision")): it cannot be negative")
        }
        revisionBump = admin.command.invocation.isGiven("bump-revision") ? bump : nil
        let isDataDirectory: Bool = Files.stamp(path + "/member") != nil
        if let machine = admin.machine, path.hasPrefix("/members/"), Files.stamp(path) == nil {
            throw .arguments("the member on this machine is \(machine.name), so run this command on the machine that has \(GoText.quote(path))")
        }
        if !isDataDirectory { try admin.checkSnapshot(path) }
    }

    /// Builds the new data, and stops the members. They keep serving during the build, unless the data comes from one of them.
    func prepare(_ replacement: DataReplacement, _ members: RestoredMembers, token: String?, stop: () throws(ExitError) -> Void) throws(ExitError) {
        let isOwnData: Bool = replacement.directories.contains(directory: path)
        if isOwnData { try stop() }
        let assumed: Int64 = revisionBump == nil ? replacement.directories.knownRevision : 0
        try build(replacement, members, token: token, above: assumed)
        guard !isOwnData else { return }
        try stop()
        // The revision of a member is known only once it has stopped.
        let found: Int64 = revisionBump == nil ? replacement.directories.knownRevision : 0
        guard found - assumed > SnapshotRestore.defaultRevisionBump / 2 else { return }
        try offline { () throws(ToolError) in try replacement.discardPrepared() }
        try build(replacement, members, token: token, above: found)
    }

    private func build(_ replacement: DataReplacement, _ members: RestoredMembers, token: String?, above revision: Int64) throws(ExitError) {
        try offline { () throws(ToolError) in
            try replacement.prepare(
                snapshot: path, voters: members.voters, learners: members.learners, token: token,
                revisionBump: revisionBump ?? SnapshotRestore.defaultRevisionBump, replacedRevision: revision,
                skipsHashCheck: command.bool("skip-hash-check"), identityPath: command.text("identity"),
                takesUncommitted: command.bool("with-uncommitted"))
        }
    }
}
