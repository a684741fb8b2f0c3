import EtcdBase

/// All that a storage holds, as its names tell it, and where the histories of its clusters break. Pure functions.
struct Catalogue: Equatable {
    /// Ascending by their date.
    var backups: [Backup] = []
    var files: [ChangeFile] = []
    /// The breaks that are stored. See `breaks`.
    var marks: [HistoryBreak] = []
    /// The names of backups that are known to be of no use.
    var damaged: Set<String> = []

    var wholeBackups: [Backup] { damaged.isEmpty ? backups : backups.filter { !damaged.contains($0.name) } }
    var periods: [RestorablePeriod] { RestorablePeriod.all(wholeBackups, files) }

    func of(_ cluster: ClusterID) -> Catalogue { of(anyOf: [cluster]) }

    func without(_ clusters: Set<ClusterID>) -> Catalogue {
        clusters.isEmpty ? self : of(anyOf: Array(Set(backups.map(\.cluster)).subtracting(clusters)))
    }

    func of(anyOf clusters: [ClusterID]) -> Catalogue {
        Catalogue(
            backups: backups.filter { clusters.contains($0.cluster) }, files: files.filter { clusters.contains($0.cluster) },
            marks: marks.filter { clusters.contains($0.cluster) }, damaged: damaged)
    }

    /// Ascending. A revision that went back needs no mark, and so is found among the files of earlier releases too.
    func breaks(by now: Int64) -> [HistoryBreak] {
        var found = marks
        for cluster in Set(backups.map(\.cluster)) {
            let own = backups.of(cluster)
            found += zip(own, own.dropFirst()).filter { $0.seconds < $1.seconds && $0.revision > $1.revision }.map { HistoryBreak(at: $1) }
            for end in files.filter({ $0.cluster == cluster }).ends {
                if let next = own.first(where: { $0.seconds > end.until / 1000 }), next.revision < end.last { found.append(HistoryBreak(at: next)) }
            }
        }
        return found.filter { $0.seconds <= now }.ordered { $0.name < $1.name }.reduce(into: []) { if $0.last != $1 { $0.append($1) } }
    }

    /// The last backup from before a break, and the periods that have what came after it.
    func end(before mark: HistoryBreak, among periods: [RestorablePeriod]) -> (backup: Backup, periods: [RestorablePeriod])? {
        guard let last = wholeBackups.last(where: { $0.cluster == mark.cluster && $0.seconds < mark.seconds }) else { return nil }
        return (last, periods.filter { $0.first.cluster == mark.cluster && $0.first.seconds < mark.seconds && $0.until / 1000 >= last.seconds })
    }
}
