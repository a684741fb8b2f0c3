import CommandLine
import EtcdBase
import EtcdSystem
import MemberFlags
import Membership
import Offline
import Restoration
import TextFormats

/// `etcdutl snapshot restore`: its flags, and the new cluster that they describe.
enum RestoreCommand {
    static let command = command(mapSize: "10737418240")

    /// `mapSize` is the default of a flag without effect, in which etcdctl and etcdutl differ.
    static func command(mapSize: String) -> Command {
        Command(
            "restore", arguments: "<filename> [options]", "Make a new member's data directory from a snapshot",
            text: """
                The restored members form a new cluster with the old data. Run the command once for each member, with the same snapshot
                and the same --initial-cluster, then start all members. If it is interrupted, run it again: a directory appears complete
                or not at all.

                The restore raises the revision by 1000000000 and marks it as compacted, so that no revision is used twice and watchers
                read their keys again. Upstream's etcdutl does not, so restore all members with the same tool and the same flags.

                Instead of a snapshot, you can pass the data directory of a stopped or killed member. The restore then includes the
                writes that only the member's log contains.
                """,
            examples: """
                etcdutl snapshot restore backup.db --data-dir /var/lib/etcd --name m1 --initial-advertise-peer-urls http://10.0.0.1:2380 \\
                    --initial-cluster m1=http://10.0.0.1:2380,m2=http://10.0.0.2:2380
                """,
            flags: [
                CommandFlag("data-dir", nil, .string, "", "directory to create, which must be empty if it exists; defaults to NAME.etcd"),
                CommandFlag("wal-dir", nil, .string, "", "separate directory for the log, instead of --data-dir"),
                CommandFlag("initial-cluster", nil, .string, "default=http://localhost:2380", "all members of the new cluster: name=URL,..."),
                CommandFlag("initial-cluster-token", nil, .string, "etcd-cluster", "name of the new cluster, to distinguish it from other clusters"),
                CommandFlag("initial-advertise-peer-urls", nil, .string, "http://localhost:2380", "this member's URLs in --initial-cluster"),
                CommandFlag("name", nil, .string, "default", "this member's name in --initial-cluster"),
                CommandFlag("skip-hash-check", nil, .bool, "false", "accept a file without a checksum, such as a stopped member's database"),
                CommandFlag("initial-memory-map-size", nil, .uint, mapSize, "has no effect here"),
                CommandFlag("bump-revision", nil, .uint, "0", "add this to the revision instead of 1000000000; 0 keeps the revision and the history"),
                CommandFlag("mark-compacted", nil, .bool, "false", "force all watches to restart; must be used together with --bump-revision"),
                CommandFlag("from-wal-dir", nil, .string, "", "log of the member whose data is restored, if it is not in its data directory"),
                CommandFlag("keep-bbolt", nil, .bool, "false", "also write member/snap/db; enabled by ETCD_KEEP_BBOLT=true, and in the compat image"),
                UnpackedFile.identityFlag, StoredFiles.restoredUncommittedFlag,
            ]
        ) { input in
            ToolError.reporting { () throws(ToolError) in
                _ = try ReportFormat(input)
                // Only a call that fails anyway gets the answer of etcdutl 3.5; later releases need no --data-dir.
                if input.arguments.isEmpty, input.path.first == "etcdutl", !input.flags.isSet("data-dir") {
                    throw ToolError("required flag(s) \"data-dir\" not set")
                }
                guard input.arguments.count == 1 else { throw ToolError("snapshot restore requires exactly one argument", status: 128) }
                try restore(input.arguments[0], input.flags)
            }
        }
    }

    private static func restore(_ snapshot: String, _ flags: CommandFlags) throws(ToolError) {
        let name = flags.text("name")
        // As in etcdutl, an empty directory name is replaced by this one.
        let directory = flags.text("data-dir").isEmpty ? name + ".etcd" : flags.text("data-dir")
        if flags.text("data-dir").isEmpty { try ComposeRestore.checkDefault(directory) }
        let isExplicit: Bool = flags.isSet("bump-revision") || flags.isSet("mark-compacted")
        let bump: UInt64 = isExplicit ? flags.uint("bump-revision") : SnapshotRestore.defaultRevisionBump
        // etcd's tool prints this sentence if either flag is given without the other.
        guard !isExplicit || (bump > 0) == flags.bool("mark-compacted") else {
            throw ToolError("--mark-compacted required if --revision-bump > 0", status: 128)
        }
        var bar = ProgressBar("restoring")
        var total = 1
        var work = SnapshotRestore(
            snapshot: snapshot, name: name, dataDirectory: directory,
            walDirectory: flags.text("wal-dir").isEmpty ? nil : flags.text("wal-dir"), founders: try founders(flags),
            token: flags.text("initial-cluster-token"), skipsHashCheck: flags.bool("skip-hash-check"), revisionBump: bump,
            marksCompacted: bump > 0, logger: Logger.tool, identityPath: flags.text("identity"))
        (work.sourceLog, work.takesUncommitted) = (flags.text("from-wal-dir"), flags.bool("with-uncommitted"))
        work.bboltPurpose = try RestoredCheckpoint.purpose(flag: flags.isSet("keep-bbolt") ? flags.bool("keep-bbolt") : nil)
        work.requiresBbolt = true
        let findings = try work.run { done, of in
            total = of
            bar.update(done, of: of) { GoText.size(UInt64(clamping: $0)) }
        }
        bar.finish(total, of: total) { GoText.size(UInt64(clamping: $0)) }
        findings.tell()
    }

    private static func founders(_ flags: CommandFlags) throws(ToolError) -> [MemberRecord] {
        let name = flags.text("name")
        let token = flags.text("initial-cluster-token")
        let text = flags.text("initial-cluster")
        let listed: [EtcdConfiguration.Member]
        do throws(UsageError) { listed = try EtcdConfiguration.members(text, origin: "--initial-cluster") } catch {
            throw ToolError(error.message)
        }
        guard let own = listed.first(where: { $0.name == name }) else {
            throw ToolError("couldn't find local name \"\(name)\" in the initial cluster configuration")
        }
        let ownURLs = try parse(flags.text("initial-advertise-peer-urls"))
        let advertised = Set(ownURLs.map(\.text))
        let named = Set(own.peerURLs.map(\.text))
        guard advertised == named || PeerURLComparison.asking(limit: .seconds(1)).difference(ownURLs, own.peerURLs) == nil else {
            let missing = named.subtracting(advertised).ordered().map { "\(name)=\($0)" }
            let texts = advertised.ordered().joined(separator: ",")
            guard missing.isEmpty else {
                throw ToolError("--initial-cluster has \(missing.joined(separator: ",")) but missing from --initial-advertise-peer-urls=\(texts)")
            }
            throw ToolError("--initial-advertise-peer-urls has \(texts) but missing from --initial-cluster=\(text)")
        }
        var members: [MemberRecord] = []
        for member in listed {
            let texts = member.peerURLs.map(\.text).ordered()
            let id = Identity.member(peerURLs: texts, token: token)
            if let twin = members.first(where: { $0.id == id }) {
                throw ToolError("--initial-cluster: \(twin.name) and \(member.name) have the same URLs")
            }
            members.append(MemberRecord(id: id, name: member.name, peerURLs: texts))
        }
        return members.ordered { $0.id < $1.id }
    }

    private static func parse(_ list: String) throws(ToolError) -> [TransportURL] {
        do throws(TransportURLError) { return try TransportURL.list(list) } catch { throw ToolError(error.reason) }
    }
}
