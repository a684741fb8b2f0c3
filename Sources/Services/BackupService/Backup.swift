import EtcdBase

/// A verified backup. Its name holds all that is known of it but the size: the storage needs no index.
struct Backup: Equatable, Sendable {
    /// When it was begun, in seconds since 1970. All that the cluster had acknowledged by then is in it (`BackupRun`).
    var seconds: Int64
    /// A restore with another token or other members makes a cluster with another id.
    var cluster: ClusterID
    /// The store's revision.
    var revision: Int64
    var bytes: Int
    /// Says how it is packed (`Packing.suffix`).
    var suffix = ""

    /// `etcd-2026-12-21T10-00-00Z-cluster-8fd95ce30f013867-revision-5123.db`. File names of some systems have no colons. Names sort by date.
    var name: String { "etcd-\(String(time.map { $0 == ":" ? "-" : $0 }))-cluster-\(cluster.hex)-revision-\(revision).db\(suffix)" }

    /// RFC 3339, in UTC.
    var time: String { WallTime.shortest(seconds * 1_000_000_000) }

    init(seconds: Int64, cluster: ClusterID, revision: Int64, bytes: Int) {
        self.seconds = seconds
        self.cluster = cluster
        self.revision = revision
        self.bytes = bytes
    }

    /// Nil for a name that no backup has.
    init?(name: String, bytes: Int) {
        let (stem, suffix) = Self.splittingSuffix(name)
        guard stem.hasPrefix("etcd-"), stem.hasSuffix(".db") else { return nil }
        let parts = stem.dropFirst(5).dropLast(3).split(separator: "-revision-")
        guard parts.count == 2, let revision = Int64(parts[1]) else { return nil }
        let origin = parts[0].split(separator: "-cluster-")
        guard origin.count == 2, let cluster = UInt64(origin[1], radix: 16) else { return nil }
        let halves = origin[0].split(separator: "T", omittingEmptySubsequences: false)
        guard halves.count == 2, let time = WallTime.parse("\(halves[0])T\(String(halves[1].map { $0 == "-" ? ":" : $0 }))") else { return nil }
        self.init(seconds: time / 1_000_000_000, cluster: ClusterID(cluster), revision: revision, bytes: bytes)
        self.suffix = suffix
        // Every backup has one name, so that it can be found and removed by it.
        guard self.name == name else { return nil }
    }

    static func splittingSuffix(_ name: String) -> (stem: Substring, suffix: String) {
        let suffix = [".zst.age", ".zst", ".age"].first { name.hasSuffix($0) } ?? ""
        return (name.dropLast(suffix.count), suffix)
    }
}

extension [Backup] {
    func of(_ cluster: ClusterID) -> [Backup] { filter { $0.cluster == cluster } }

    /// The newest one that is not from the future: a clock that was wrong once must not keep the next backup from being made.
    func newest(at seconds: Int64) -> Backup? { filter { $0.seconds <= seconds }.max { $0.seconds < $1.seconds } }
}
