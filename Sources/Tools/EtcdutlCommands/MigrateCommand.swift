import CommandLine
import DataFiles
import EtcdBase
import EtcdSystem
import Membership
import Offline
import StateMachine
import Storage
import TextFormats

/// `etcdutl migrate`: makes a stopped member's data directory one of a Go etcd.
///
/// Log and `.snap` files have etcd's format anyway; `GoStart` sees to their content. The database is written anew as bbolt file, with the
/// position in the log that it reflects, and takes the place of ours. A crash on the way leaves a directory that works as before.
enum MigrateCommand {
    static let command = Command(
        "migrate", "Make a stopped member's data directory usable for upstream etcd",
        text: """
            The member keeps its place in the cluster and all its data. The opposite direction needs no command: etcd-swift imports
            a data directory of upstream etcd at startup.

            A cluster rejects members whose release is older than the cluster version. To roll back to 3.5, run `etcdctl downgrade
            enable 3.5` first.
            """,
        examples: "etcdutl migrate --data-dir /var/lib/etcd --target-version 3.5",
        flags: [
            CommandFlag("data-dir", nil, .string, "", "data directory of the member; required", isRequired: true),
            CommandFlag("target-version", nil, .string, "", "release that will use the directory, such as 3.5; required", isRequired: true),
            CommandFlag("wal-dir", nil, .string, "", "log of the member, if it is not in its data directory"),
            CommandFlag("force", nil, .bool, "false", "continue even if members of that release may not start in this cluster"),
        ]
    ) { input in
        ToolError.reporting { () throws(ToolError) in
            _ = try ReportFormat(input)
            let target = try target(input.flags.text("target-version"))
            let member = try StoppedMember(input.flags.text("data-dir"), log: input.flags.text("wal-dir"), timeout: input.flags.duration("timeout"))
            try reported { try migrate(member, to: target, isForced: input.flags.bool("force")) }
        }
    }

    private static func target(_ text: String) throws(ToolError) -> Version {
        guard text.split(separator: ".", omittingEmptySubsequences: false).count == 2, let version = Version(text + ".0") else {
            throw ToolError("wrong target version format, expected \"X.Y\", got \(GoText.quote(text))", status: 128)
        }
        guard version >= Version(3, 5) else { throw ToolError("target version \(GoText.quote(text)) not supported. Minimal \"3.5\"", status: 128) }
        return version
    }

    private static func migrate(_ member: borrowing StoppedMember, to target: Version, isForced: Bool) throws {
        let backend = try member.openDatabase()
        let version = try Membership(clusterID: .zero, from: backend).version ?? Version(3, 5)
        if let problem = problem(target, cluster: version) {
            guard isForced else { throw ToolError(problem) }
            Logger.tool.warn("going on because of --force", ["problem": .string(problem)])
        }
        if let newest = try member.directory.snapshots.names().last, newest.index > backend.appliedIndex {
            throw ToolError(
                "the member was stopped while it was installing the leader's data (\(newest)). "
                    + "Start it, wait until it is healthy, stop it, and try again")
        }
        if target < Version(3, 6), try !WALReader.exists(member.directory.log) {
            Logger.tool.warn("the log is not in the data directory, so it was not checked for entries that the release cannot replay")
        } else {
            let start = try GoStart(of: target, in: member.directory, backend)
            if start.losesV2Keys {
                let problem =
                    "the member has keys of the v2 API, which would be lost. A Go etcd of 3.6 or later does not start with them. Delete them, or "
                    + "leave them behind with --force"
                guard isForced else { throw ToolError(problem) }
                Logger.tool.warn("the keys of the v2 API are left behind because of --force")
            }
            try start.prepare(backend)
        }
        try completeSnapFile(backend, member)
        let snap = member.directory.snap
        let building = "\(snap)/tmp-migrate.db"
        let writer = backend.makeWriter()
        var export = try BoltExport(to: building, hasV2Keys: false)
        while try export.step(writer) == .more {}
        try FileDescriptor(building, [.write]).sync()
        try Files.rename(building, to: DataPaths.goDatabase(in: snap))
        try Files.syncDirectory(snap)
        for name in try Files.list(snap) where name.hasPrefix("lmdb") { try Files.remove("\(snap)/\(name)") }
        if try Files.kind(member.directory.formerGoDatabase) != nil { try Files.remove(member.directory.formerGoDatabase) }
        try Files.syncDirectory(snap)
        Logger.tool.info(
            "the data directory is ready for a Go etcd",
            [
                "data-dir": .string(member.directory.path), "target-version": .string("\(target.major).\(target.minor)"),
                "cluster-version": .string(version.description), "db-size-bytes": .int(export.byteCount),
            ])
    }

    /// A snapshot that comes from a member of 3.8 has no text of the v2 store, and releases up to 3.6 do not start without one.
    private static func completeSnapFile(_ backend: borrowing Backend, _ member: borrowing StoppedMember) throws {
        let files = member.directory.snapshots
        guard let newest = try files.names().last, case .success(var snapshot) = try files.load(newest), snapshot.data.isEmpty else { return }
        snapshot.data = try RaftSnapshot(at: snapshot.index, term: snapshot.term, describing: backend).data
        try files.save(snapshot)
    }

    /// Why no member of the release starts in the cluster; nil if it does.
    private static func problem(_ target: Version, cluster: Version) -> String? {
        let name = "\(target.major).\(target.minor)"
        if target < cluster.minorRelease {
            return "this member's cluster has version \(cluster), and a member of \(name) does not start there. While the cluster runs, use "
                + "`etcdctl downgrade enable \(name)`, wait until `etcdctl endpoint status` shows \(name), and then stop the member"
        }
        guard target.major == cluster.major, target.minor <= cluster.minor + 1 else {
            return "this member's cluster has version \(cluster): upgrade by one release at a time"
        }
        return nil
    }
}
