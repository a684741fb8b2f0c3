import EtcdBase
import EtcdClientCore
import EtcdWire
import Exports

extension KeyPlan {
    package static func importing(
        _ entries: [ExportFile.Entry], _ prefix: [UInt8], _ cluster: PatientClient, prunes: Bool, dropsLostLeases: Bool
    ) throws(ClientError) -> KeyPlan {
        let whole = RawKeyRange.prefix(prefix)
        return try KeyPlan.make(cluster, reading: entries.first?.key ?? whole.key, dropsLostLeases: dropsLostLeases) {
            plan throws(ClientError) in
            plan.expected = entries.count
            guard prunes else { return try compare(entries[...], pruning: nil, plan) }
            // Entries that were added by hand may lie outside the prefix, where nothing is pruned.
            let before = entries.prefix { $0.key.compare(prefix.rawSpan) < 0 }
            let under = entries[before.endIndex...].prefix { $0.key.starts(with: prefix) }
            try compare(before, pruning: nil, plan)
            try compare(under, pruning: whole, plan)
            try compare(entries[under.endIndex...], pruning: nil, plan)
        }
    }

    private static func compare(_ entries: ArraySlice<ExportFile.Entry>, pruning: RawKeyRange?, _ plan: KeyPlan) throws(ClientError) {
        guard let range = pruning ?? entries.last.map({ .range(entries[entries.startIndex].key, $0.key + [0]) }) else { return }
        try plan.compare(range, mode: pruning == nil ? .overwrite : .exact) { visit throws(ClientError) in
            var pair = Mvccpb.KeyValue()
            for entry in entries {
                (pair.key, pair.value, pair.lease) = (entry.key, entry.value, entry.lease)
                try visit(pair)
            }
        }
    }
}
