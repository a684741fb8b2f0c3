import CommandLine
import DataFiles
import EtcdBase
import Offline
import Storage
import StoreV2
import TextFormats

/// `etcdutl check v2store`: whether a Go etcd of 3.6 or later could start on a data directory. It ends when it finds keys of the v2 API in the
/// `.snap` file, or requests of that API in the log after it.
enum CheckV2Command {
    static let command = Command("check", "Check a data directory before an upgrade", subcommands: [v2Store])

    private static let v2Store = Command(
        "v2store", "Look for keys of the v2 API, with which upstream etcd 3.6 does not start",
        text: "Exit status: 0 if there are none, 1 if there are. etcd-swift keeps such keys in every release.",
        examples: "etcdutl check v2store --data-dir /var/lib/etcd",
        flags: [
            CommandFlag("data-dir", nil, .string, "", "data directory of the member; required", isRequired: true),
            CommandFlag("wal-dir", nil, .string, "", "directory of the member's log, if it is not in --data-dir"),
        ]
    ) { input in
        ToolError.reporting { () throws(ToolError) in
            try ReaderProcess.avoidIDOfMember(in: input.flags.text("data-dir"))
            let found = try V2Remains(MemberFiles(input.flags.text("data-dir"), log: input.flags.text("wal-dir")))
            if let problem = found.problem { throw ToolError(problem) }
            StandardStreams.output("No custom content found in both v2store and WAL records.\n")
        }
    }
}

/// What a member's files hold of the v2 API.
struct V2Remains {
    /// Keys of clients in the `.snap` file or in our database, and one of them.
    private(set) var keys = 0
    private(set) var example = ""
    /// The first request after the `.snap` file that a Go etcd of 3.6 refuses.
    private(set) var request: LogIndex?

    init(_ files: MemberFiles) throws(ToolError) {
        let recovered = try files.readLog()
        request =
            recovered.log.entries.first { entry in
                switch EntryContent(entry) {
                case .v2Keys, .unknown: true
                case .nothing, .cluster, .v3: false
                }
            }?.index
        note(try MemberFiles.v2Store(recovered.snapshot))
        guard keys == 0, let database = files.database else { return }
        do { note(try V2Store(from: Backend(Engine.open(reading: database)))) } catch { throw ToolError("\(error)") }
    }

    private mutating func note(_ store: borrowing V2Store) {
        guard store.hasClientData else { return }
        // Nobody can delete this switch of the v2 API's users, and upstream etcd starts with it.
        let isOnlySwitch: Bool = !store.hasChildren(of: "/1") && store.files(below: "/2").allSatisfy { $0.path.elementsEqual("/2/enabled".utf8) }
        guard !isOnlySwitch else { return }
        keys = store.clientKeys(through: .max)
        for top in ["/1", "/2"] where example.isEmpty {
            // Clients know their keys without the first component.
            example = store.files(below: top).first.map { String(decoding: $0.path.dropFirst(top == "/1" ? 2 : 0), as: UTF8.self) } ?? ""
        }
    }

    /// Nil if there is nothing.
    var problem: String? {
        var found: [String] = []
        if keys > 0 { found.append("detected custom content in v2store: \(keys) keys, such as \(GoText.quote(example))") }
        if let request { found.append("detected custom v2 content in WAL records: the first is entry \(request)") }
        guard !found.isEmpty else { return nil }
        return found.joined(separator: "; ")
            + ". A Go etcd of 3.6 or later does not start with them. Delete the keys, turn the v2 API off (--enable-v2=false), and let the member "
            + "write a new `.snap` file (--snapshot-count) before the upgrade"
    }
}
