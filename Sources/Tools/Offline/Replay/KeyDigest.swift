import EtcdBase
import EtcdWire

/// A checksum of all keys that exist at one revision. Unlike HashKV it does not depend on compactions, and it follows changes one by one. So a
/// snapshot, a recording and a cluster can be compared. Memory: about 50 bytes for each key.
package struct KeyDigest {
    package struct Sum: Equatable, Sendable {
        /// Of the keys with their revisions, versions, leases and the lengths of their values.
        package private(set) var withoutValues: UInt32 = 0
        package private(set) var withValues: UInt32 = 0
        /// Those without a lease, which do not go by themselves.
        package private(set) var lastingKeys = 0
        private var hasValues: Bool = true

        package init() {}

        /// All that may be known of encrypted keys.
        init(withoutValues: UInt32, lastingKeys: Int) { (self.withoutValues, self.lastingKeys, hasValues) = (withoutValues, lastingKeys, false) }

        /// As far as both tell.
        package func agrees(with other: Sum) -> Bool {
            hasValues && other.hasValues ? self == other : (withoutValues, lastingKeys) == (other.withoutValues, other.lastingKeys)
        }

        /// For the name of a file, and never 0. It is even without the values: a name must not help to guess a value that is encrypted.
        package func number(showingValues: Bool) -> UInt32 { showingValues ? withValues | 1 : max(2, withoutValues & ~1) }
        package func has(number: UInt32) -> Bool { number == self.number(showingValues: number % 2 == 1) }

        fileprivate mutating func add(_ row: Row, times: Int32) {
            withoutValues &+= row.withoutValues &* UInt32(bitPattern: times)
            withValues &+= row.withValues &* UInt32(bitPattern: times)
            if row.isLasting { lastingKeys += Int(times) }
        }
    }

    /// A key from its creation to its deletion. Valid only within this process.
    package struct Creation: Hashable, Sendable {
        package let revision: Int64
        fileprivate let place: Int
    }

    package struct LastChange: Equatable, Sendable {
        let revision: Int64
        let checksum: UInt32
    }

    fileprivate struct Row {
        var withoutValues: UInt32
        var withValues: UInt32
        var isLasting: Bool
        var createRevision: Int64
        var modRevision: Int64
    }

    package private(set) var sum = Sum()
    /// By a hash of the key that only this process knows.
    private var rows: [Int: Row] = [:]
    private var numbers: [UInt8] = []

    package init() {}

    /// When the oldest key without a lease was created.
    var oldestLastingRevision: Int64? { rows.values.lazy.filter(\.isLasting).map(\.createRevision).min() }

    /// The keys that were created first.
    func oldest(_ count: Int) -> [Creation: LastChange] {
        let all: [Creation] = rows.map { Creation(revision: $0.value.createRevision, place: $0.key) }
        let first: ArraySlice<Creation> = all.sorted { ($0.revision, $0.place) < ($1.revision, $1.place) }.prefix(count)
        return first.reduce(into: [:]) { $0[$1] = rows[$1.place].map { LastChange(revision: $0.modRevision, checksum: $0.withValues) } }
    }

    package mutating func apply(_ change: Mvccpb.KeyValue, isDeletion: Bool) {
        let encoded = change.encoded()
        try? apply(row: encoded.span, isDeletion: isDeletion)
    }

    /// `row` is an encoded `KeyValue`.
    mutating func apply(row: RawSpan, isDeletion: Bool) throws(WireError) {
        let view = try Mvccpb.KeyValue.View(decoding: row)
        // A restore with `--bump-revision` writes a row without a key, which no client sees.
        guard !view.key.isEmpty else { return }
        let key = row.subscripted(view.key)
        var hasher = Hasher()
        unsafe key.withUnsafeBytes { unsafe hasher.combine(bytes: $0) }
        let place = hasher.finalize()
        if let earlier = rows.removeValue(forKey: place) { sum.add(earlier, times: -1) }
        guard !isDeletion else { return }
        numbers.removeAll(keepingCapacity: true)
        for number in [view.createRevision, view.modRevision, view.version, view.lease, Int64(view.value.count)] {
            unsafe withUnsafeBytes(of: number.bigEndian) { unsafe numbers.append(contentsOf: $0) }
        }
        let shape = CRC32C.checksum(continuing: CRC32C.checksum(key), numbers.rawSpan)
        let whole = CRC32C.checksum(continuing: shape, row.subscripted(view.value))
        let made = Row(
            withoutValues: Self.mixed(shape), withValues: Self.mixed(whole), isLasting: view.lease == 0, createRevision: view.createRevision,
            modRevision: view.modRevision)
        rows[place] = made
        sum.add(made, times: 1)
    }

    /// A CRC is linear, so that two keys which swap their values could leave the sum as it is.
    private static func mixed(_ checksum: UInt32) -> UInt32 {
        let product = UInt64(checksum) &* 0x9E37_79B9_7F4A_7C15
        return UInt32(truncatingIfNeeded: product ^ product >> 32)
    }
}
