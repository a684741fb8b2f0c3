import EtcdBase
import EtcdSystem

/// Earlier data that a member or a tool has put aside instead of deleting it.
package struct KeptData: Sendable {
    /// The raw value describes the kind to the operator.
    package enum Kind: String, Sendable {
        case restore = "the data before a restore"
        case removal = "the data from before the member was removed and added again"
        case rejoin = "the data from before the member rejoined another site"
        case damage = "a damaged or outdated database"
        case wipe = "the database that a wipe has left"
        case migration = "upstream etcd's database from before the migration"
        case repair = "a damaged log or .snap file"
        case pod = "the data of a former member of the pod"
    }

    package let kind: Kind
    package let path: String

    package var name: String { String(path.split(separator: "/").last ?? "") }
    package var bytes: Int64 { Self.bytes(path) }

    package static func restoreFolder(in dataDirectory: String) -> String { dataDirectory + "/.before-restore" }

    /// An operator who restores by hand renames the folder `member` in this way.
    package static func isRenamedByHand(_ name: String) -> Bool { ["member.before-", "member.after-", "member.~"].contains(where: name.hasPrefix) }

    /// Folders that cannot be read are left out. A name occurs twice if the log is on another file system.
    package static func all(in dataDirectory: String, log: String? = nil) -> [KeptData] {
        let root = DataPaths.trimmed(dataDirectory)
        let paths = DataPaths(root, log: log)
        func find(in folder: String, _ kind: (String) -> Kind?) -> [KeptData] {
            ((try? Files.list(folder)) ?? []).compactMap { name in kind(name).map { KeptData(kind: $0, path: "\(folder)/\(name)") } }
        }
        let podPrefix = (root.split(separator: "/").last ?? "") + ".until-"
        return find(in: restoreFolder(in: root)) { _ in .restore } + find(in: root) { isRenamedByHand($0) ? .restore : kind(ofFolder: $0) }
            + Set([paths.snap, paths.log]).subtracting([root]).ordered().flatMap { find(in: $0) { kind(ofFolder: $0) ?? kind(ofFile: $0) } }
            + find(in: Files.directory(of: root)) { $0.hasPrefix(podPrefix + "2") ? .pod : nil }
    }

    /// The name continues with a time.
    private static func kind(ofFolder name: String) -> Kind? { name.hasPrefix("removed-2") ? .removal : name.hasPrefix("shut-out-2") ? .rejoin : nil }

    /// A number may follow the suffix.
    private static func kind(ofFile name: String) -> Kind? {
        let suffixes: [Substring: Kind] = ["damaged": .damage, "before-wipe": .wipe, "before-takeover": .migration, "broken": .repair]
        return name.split(separator: ".").dropFirst().last { Int($0) == nil }.flatMap { suffixes[$0] }
    }

    private static func bytes(_ path: String) -> Int64 {
        guard Files.target(ofLink: path) == nil else { return 0 }
        return (try? Files.list(path))?.reduce(0) { $0 + bytes("\(path)/\($1)") } ?? Files.stamp(path)?.bytes ?? 0
    }
}
