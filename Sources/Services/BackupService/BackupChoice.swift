import EtcdBase
import EtcdSystem
import Glibc
import TextFormats

/// Which backup somebody means who names a moment. Pure functions, except that one message shows the machine's time zone.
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
        try refuseRivals(of: chosen.cluster, in: backups, by: end)
        return chosen
    }

    /// For `--cluster only`. The first backup of a copy looks the same as the first backup after a restore.
    func requireOneCluster(in backups: [Backup]) throws(BackupFailure) {
        let namesBackup: Bool = Backup(name: moment, bytes: 0) != nil
        let clusters: [ClusterID] = Set(backups.map(\.cluster)).ordered()
        guard clusters.count > 1, !namesBackup else { return }
        let periods: [String] = clusters.map { "\($0.hex) (\(backups.of($0).first?.time ?? "") to \(backups.of($0).last?.time ?? ""))" }
        throw BackupFailure(
            .storage,
            "\(place) has backups of several clusters: select one with --cluster, or with the Helm value startFromSnapshot.cluster: "
                + periods.joined(separator: " or "))
    }

    func refuseRivals(of cluster: ClusterID, in backups: [Backup], by end: Int64) throws(BackupFailure) {
        try refuse(Self.rivals(of: cluster, in: backups, by: end), of: cluster)
    }

    /// Between two backups, only the recorded changes show that another cluster has continued beside this one.
    func refuseRivals(of cluster: ClusterID, recording catalogue: Catalogue, by end: Int64) throws(BackupFailure) {
        guard let first = catalogue.backups.of(cluster).first else { return }
        let others: Set<ClusterID> = Set(catalogue.backups.filter { $0.seconds <= end && $0.cluster != cluster }.map(\.cluster))
        try refuse(
            others.filter { other in catalogue.files.contains { $0.cluster == other && $0.until / 1000 > first.seconds } }.ordered(), of: cluster)
    }

    private func refuse(_ rivals: [ClusterID], of cluster: ClusterID) throws(BackupFailure) {
        guard rivals.isEmpty else {
            let ids = ([cluster] + rivals).map(\.hex).joined(separator: " or ")
            throw BackupFailure(
                .storage,
                "several clusters have made backups in \(place) at the same time: select a cluster with --cluster or ETCD_BACKUP_CLUSTER, "
                    + ids)
        }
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
            let zones = error.secondsInUTC.map(zoneAdvice) ?? ""
            let hint = Int64(moment).map { $0 > 0 ? "; a revision is written revision:\($0)" : "" } ?? ""
            throw BackupFailure(.storage, "--at is \(GoText.quote(String(moment.prefix(Moment.textBytesMax)))): \(error.reason)\(zones)\(hint)")
        }
    }

    /// Shows the value in UTC, and with this machine's offset on that day. A machine in UTC shows an example of an offset.
    private func zoneAdvice(secondsInUTC: Int64) -> String {
        var time = time_t(secondsInUTC)
        var local = unsafe tm()
        let offset = unsafe localtime_r(&time, &local) == nil ? 0 : Int64(local.tm_gmtoff)
        func spelling(_ offset: Int64) -> String {
            GoText.quote(Moment.adding(offsetSeconds: offset, to: moment, secondsInUTC: secondsInUTC, now: now))
        }
        let other = offset == 0 ? "add your zone's offset, as in \(spelling(3600))" : "\(spelling(offset)) for this machine's zone"
        return "; write \(spelling(0)) for UTC, or \(other)"
    }
}
