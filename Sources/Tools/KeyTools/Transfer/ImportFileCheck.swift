import CommandLine
import EtcdClientCore
import EtcdWire
import Exports
import TextFormats

/// Decides whether an import may lose values, because its file says less than the user takes it for.
///
/// The output of a get names neither its range nor its flags. If it is of this cluster, the history shows what it has left out.
package struct ImportFileCheck {
    /// With the keys' new names.
    package let file: ExportFile
    package let name: String
    package let place: ImportPlace
    package let cluster: PatientClient

    package init(file: ExportFile, name: String, place: ImportPlace, cluster: PatientClient) {
        self.file = file
        self.name = name
        self.place = place
        self.cluster = cluster
    }

    /// Empty values look as if `--keys-only` had left them out.
    package func checkValues() throws(ExitError) {
        guard file.mayLackValues, !file.entries.isEmpty, (try? hadEmptyValues()) != true else { return }
        throw file.lackOfValues(name: name)
    }

    /// The user can overrule this with `--whole-prefix`.
    package func checkDeletions(_ plan: KeyPlan) throws(ExitError) {
        guard let first = plan.deletions.first else { return }
        var neighbours = Neighbours(of: place.new, among: file.keys)
        let coversNeighbours: Bool = neighbours.example != nil
        for deletion in plan.deletions { neighbours.consider(deletion.key) }
        if let lost = plan.deletions.first(where: { neighbours.contains($0.key) }) {
            guard coversNeighbours else {
                throw .arguments("\(neighbours.text(lost.key)). If --prune is to delete such keys too, add --whole-prefix. Nothing was changed.")
            }
            Terminal.warn(neighbours.text(lost.key))
        }
        guard file.mayBePartial, (try? isWhole()) != true else { return }
        throw .arguments(
            "\(name) may have only some of the keys under \(GoText.quote(place.old)), and --prune would delete "
                + "\(KeyText.count(plan.deletions.count)) (first: \(KeyText.word(first.key))). "
                + "If it has every key that you want to keep, add --whole-prefix. Nothing was changed.")
    }

    private func hadEmptyValues() throws(ClientError) -> Bool {
        guard try isOfThisCluster() else { return false }
        var options = GetOptions()
        for entry in file.entries {
            // The key's own revision may be compacted, and that of the answer is not the one that `--rev` has read.
            var found: Mvccpb.KeyValue?
            for revision in [file.revision, entry.modRevision] where found?.modRevision != entry.modRevision {
                options.revision = revision
                found = try cluster.client.get(.key(oldName(entry.key)), options).message.kvs.first
            }
            guard let found, found.modRevision == entry.modRevision, found.value.isEmpty else { return false }
        }
        return true
    }

    /// False also if the history of this cluster cannot show it.
    private func isWhole() throws(ClientError) -> Bool {
        guard try isOfThisCluster() else { return false }
        do throws(ClientError) { return try isWhole(at: file.revision) } catch {
            guard error.isCompacted else { throw error }
            return try isWhole(at: 0)
        }
    }

    /// The file is partial if it lacks a key that existed when it was read.
    private func isWhole(at revision: Int64) throws(ClientError) -> Bool {
        let pages: KeyPages = KeyPages(cluster, .prefix(place.old), at: revision)
        var rest: ArraySlice<ExportFile.Entry> = file.entries[...]
        var confirmed: Int = 0
        while let pair = try pages.next() {
            rest = rest.drop { oldName($0.key).lexicographicallyPrecedes(pair.key) }
            guard let entry = rest.first, oldName(entry.key) == pair.key else {
                if pair.createRevision <= file.revision { return false }
                continue
            }
            // After a compaction, a key that was rewritten since still shows that it existed.
            let isRewritten: Bool = pair.modRevision > file.revision && pair.createRevision <= entry.modRevision
            if isRewritten || pair.modRevision == entry.modRevision && pair.value == entry.value { confirmed += 1 }
        }
        // Clusters that were started with the same flags have the same ID, and other histories.
        return confirmed == file.entries.count
    }

    private func isOfThisCluster() throws(ClientError) -> Bool {
        guard file.origin == .get, file.revision > 0, let key = file.keys.first else { return false }
        let id = try cluster.ask { client throws(ClientError) in try client.get(.key(oldName(key)), GetOptions()) }.header.clusterID
        return [String(id), GoText.hex(id)].contains(file.clusterID)
    }

    private func oldName(_ key: [UInt8]) -> [UInt8] { place.old == place.new ? key : place.old + key[place.new.count...] }
}
