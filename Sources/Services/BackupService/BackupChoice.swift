import CommandLine
import EtcdBase
import EtcdPlatform

/// Which backup somebody means who names a moment. Pure functions.
///
/// The id of a cluster may change with a restore. So the newest backup counts that was begun by then, of whatever cluster, as long as the clusters have
/// followed each other. If they have made backups at the same time, a date does not say which of them is meant, and somebody has to.
struct BackupChoice {
    /// Empty for now.
    var moment = ""
    /// Its id; empty if none is named.
    var cluster = ""
    /// Of the storage, for messages.
    var place: String
    var now = Clock.wallNanoseconds / 1_000_000_000

    /// `all` ascend by their date.
    func choose(from all: [Backup]) throws(BackupFailure) -> Backup {
        let backups = cluster.isEmpty ? all : all.filter { $0.cluster.hex == cluster }
        guard let oldest = backups.first else {
            throw BackupFailure(.storage, "there are no backups \(cluster.isEmpty ? "" : "of cluster \(cluster) ")in \(place)")
        }
        let parsed = try parsedMoment()
        let end = parsed?.seconds ?? now
        // A clock that was wrong may have dated all of them ahead.
        guard let chosen = backups.last(where: { $0.seconds <= end }) ?? (moment.isEmpty ? oldest : nil) else {
            let instant = parsed.map { ", which is \($0)," } ?? ""
            throw BackupFailure(.storage, "there is no backup of \(moment)\(instant) or before in \(place); the oldest is of \(oldest.time)")
        }
        let rivals = Self.rivals(of: chosen.cluster, in: backups, by: end)
        guard rivals.isEmpty else {
            let ids = ([chosen.cluster] + rivals).map(\.hex).joined(separator: " or ")
            throw BackupFailure(
                .storage,
                "several clusters have made backups in \(place) at the same time: select a cluster with --cluster or ETCD_BACKUP_CLUSTER, "
                    + ids)
        }
        return chosen
    }

    /// Other clusters that had a backup by then, and have made one since this cluster has its first.
    private static func rivals(of cluster: ClusterID, in backups: [Backup], by end: Int64) -> [ClusterID] {
        guard let first = backups.first(where: { $0.cluster == cluster }) else { return [] }
        let others = Set(backups.filter { $0.seconds <= end && $0.cluster != cluster }.map(\.cluster))
        return others.filter { other in backups.of(other).contains { $0.seconds > first.seconds } }.ordered()
    }

    /// Nil if none is named.
    func parsedMoment() throws(BackupFailure) -> Moment? {
        guard !moment.isEmpty else { return nil }
        do throws(Moment.Mistake) { return try Moment(moment, now: now) } catch {
            let hint = Int64(moment).map { $0 > 0 ? "; a revision is written revision:\($0)" : "" } ?? ""
            throw BackupFailure(.storage, "--at is \(GoText.quote(String(moment.prefix(Moment.textBytesMax)))): \(error.reason)\(hint)")
        }
    }
}
