import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdWire
import Exports

/// Decides whether an import may lose values, because its file says less than the user takes it for.
///
/// The output of a get names neither its range nor its flags. If it is of this cluster, the history shows what it has left out.
struct ImportFileCheck {
    /// With the keys' new names.
    let file: ExportFile
    let name: String
    let place: ImportPlace
    let cluster: PatientClient

    /// Empty values look as if `--keys-only` had left them out.
    func checkValues() throws(ExitError) {
        guard file.mayLackValues, !file.entries.isEmpty, (try? hadEmptyValues()) != true else { return }
        throw file.lackOfValues(name: name)
    }

    /// The user can overrule this with `--whole-prefix`.
    func checkDeletions(_ plan: KeyPlan) throws(ExitError) {
        guard let first = plan.deletions.first else { return }
        var neighbours = Neighbours(of: place.new, among: file.keys)
        for deletion in plan.deletions { neighbours.consider(deletion.key) }
        if let lost = plan.deletions.first(where: { neighbours.contains($0.key) }) {
            throw .arguments("\(neighbours.text(lost.key)). If --prune is to delete such keys too, add --whole-prefix. Nothing was changed.")
        }
        guard file.mayBePartial, (try? hadNoOtherKeys()) != true else { return }
        throw .arguments(
            "\(name) may have only some of the keys under \(GoText.quote(place.old)), and --prune would delete \(KeyText.count(plan.deletions.count)) "
                + "(first: \(KeyText.word(first.key))). If it has all that are to stay, add --whole-prefix. Nothing was changed.")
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

    private func hadNoOtherKeys() throws(ClientError) -> Bool {
        guard try isOfThisCluster() else { return false }
        let pages = KeyPages(cluster, .prefix(place.old), at: file.revision)
        for entry in file.entries {
            guard let pair = try pages.next(), pair.key == oldName(entry.key), pair.modRevision == entry.modRevision else { return false }
        }
        return try pages.next() == nil
    }

    private func isOfThisCluster() throws(ClientError) -> Bool {
        guard file.origin == .get, file.revision > 0, let key = file.keys.first else { return false }
        let id = try cluster.ask { client throws(ClientError) in try client.get(.key(oldName(key)), GetOptions()) }.header.clusterID
        return [String(id), GoText.hex(id)].contains(file.clusterID)
    }

    private func oldName(_ key: [UInt8]) -> [UInt8] { place.old == place.new ? key : place.old + key[place.new.count...] }
}
