import EtcdBase

extension Store {
    /// The hash of the compaction to `revision`, if it is still known. It answers HashKV even if later revisions were compacted since.
    package func rememberedHash(of revision: Int64) -> KeyValueHash? { revision > 0 ? hashes.hash(of: revision) : nil }

    package var rememberedHashes: [KeyValueHash] { hashes.all }

    /// Whether a key is alive at the revision. Not reliable below the compacted revision. Costs O(keys) if there is none.
    package func hasLiveKeys(at revision: Int64) -> Bool { index.hasLive(at: revision) }

    /// For HashKV(`revision`), 0 = now. O(keys changed since the last compaction).
    package func hashInputs(revision: Int64, readsValues: Bool = true) throws(StoreError) -> HashInputs {
        if revision > 0, revision < compactRevision { throw .compacted }
        if revision > currentRevision { throw .futureRevision }
        let revision = revision == 0 ? currentRevision : revision
        let skipped = index.skipped(at: revision, compacted: compactRevision)
        // Rows that a compaction has dropped may still be stored, but do not count.
        return HashInputs(
            revision: revision, compactRevision: compactRevision, currentRevision: currentRevision,
            skipped: skipped, dropped: jobs.map(\.dropped) + (compaction.map { [$0.dropped] } ?? []), readsValues: readsValues)
    }
}
