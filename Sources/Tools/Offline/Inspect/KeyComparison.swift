import EtcdBase
import EtcdSystem
import EtcdWire
import MVCC

/// Finds the keys in which two copies differ. Each copy is read once, and a key is remembered by a 64-bit hash with a random seed.
package struct KeyComparison: ~Copyable {
    package enum Scope {
        case values
        /// Also revisions, version and lease.
        case pairs
        /// Also the changes after the last compaction of either copy.
        case history
    }

    private struct Fingerprint {
        var hash: UInt64 = 0
        var row = StoredKeys.Row()
        var history: UInt32 = 0
    }

    private let copies: [StoredKeys]
    private var catalog = KeyCatalog()
    private var prints: [[Fingerprint]] = []
    private var differing: [UInt32] = []

    package var count: Int { differing.count }
    /// Neither copy has a selected key, so that their being equal says nothing.
    package var isEmpty: Bool { differing.isEmpty && prints.allSatisfy { $0.allSatisfy { $0.hash == 0 } } }

    package init(_ first: StoredKeys, _ second: StoredKeys, at revisions: [Int64], keys: KeySelection, scope: Scope) throws(ToolError) {
        copies = [first, second]
        let seed = Entropy.number()
        let historyAfter = scope == .history ? max(first.compactRevision, second.compactRevision) : .max
        for (copy, revision) in zip(copies, revisions) {
            var found: [Fingerprint] = copy.reservedForKeys()
            try copy.scan(keys, through: revision) { key, change, value in
                let number = catalog.number(of: key)
                while found.count <= number { found.append(Fingerprint()) }
                let hash = Self.hash(value, scope == .values ? nil : change, seed: seed)
                (found[number].hash, found[number].row) = (change.isDeletion ? 0 : hash | 1, change.row)
                if change.revision > historyAfter { found[number].history = found[number].history &* 31 &+ (UInt32(hash >> 32) | 1) }
            }
            prints.append(found)
        }
        catalog.seal()
        differing = catalog.sorted { fingerprint($0, 0).hash != fingerprint($0, 1).hash || fingerprint($0, 0).history != fingerprint($0, 1).history }
    }

    /// The key of a difference, counted in the order of the keys, and what each copy has; nil if it lacks the key.
    package func difference(_ index: Int) throws(ToolError) -> (key: [UInt8], first: Mvccpb.KeyValue?, second: Mvccpb.KeyValue?) {
        let number = Int(differing[index])
        return (catalog.key(number).array, try copies[0].pair(in: fingerprint(number, 0).row), try copies[1].pair(in: fingerprint(number, 1).row))
    }

    private func fingerprint(_ number: Int, _ copy: Int) -> Fingerprint { number < prints[copy].count ? prints[copy][number] : Fingerprint() }

    /// One word of a value can make `keyHash` forget those before it, which the checksum does not.
    private static func hash(_ value: RawSpan, _ change: StoredKeys.Change?, seed: UInt64) -> UInt64 {
        var hash = keyHash(value, seed: seed) ^ UInt64(CRC32C.checksum(value)) << 16
        func mix(_ number: Int64) {
            hash = (hash ^ UInt64(bitPattern: number)) &* 0x9E37_79B9_7F4A_7C15
            hash ^= hash >> 32
        }
        guard let change else { return hash }
        mix(change.revision)
        mix(change.createRevision)
        mix(change.version)
        mix(change.lease)
        return hash
    }
}
