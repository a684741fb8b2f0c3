import EtcdBase

/// The first backup of a cluster that has kept its id and lost data: it was restored, came back empty, or most of its keys were deleted. What was
/// stored before it is the end of the earlier history. It is stored as a small file with that backup's time, cluster and revision in its name.
struct HistoryBreak: Equatable, Sendable {
    var seconds: Int64
    var cluster: ClusterID
    var revision: Int64
    /// False if the backup could not be compared with the end of a recording, is damaged, or repeats a known break. What it follows
    /// stays, and nobody is alerted.
    var isCertain: Bool

    /// Inside the folder or the prefix of the backups.
    static let folder = "breaks"

    var name: String { "\(backup.name.dropLast(3))\(isCertain ? ".break" : ".gap")" }
    var time: String { backup.time }
    private var backup: Backup { Backup(seconds: seconds, cluster: cluster, revision: revision, bytes: 0) }

    init(at backup: Backup, isCertain: Bool = true) {
        (seconds, cluster, revision, self.isCertain) = (backup.seconds, backup.cluster, backup.revision, isCertain)
    }

    /// Nil for a name that no break has.
    init?(name: String) {
        guard let dot = name.lastIndex(of: "."), let backup = Backup(name: "\(name[..<dot]).db", bytes: 0) else { return nil }
        self.init(at: backup, isCertain: name.hasSuffix(".break"))
        guard self.name == name else { return nil }
    }
}
