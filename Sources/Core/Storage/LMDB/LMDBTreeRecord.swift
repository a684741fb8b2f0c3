import EtcdBase

/// What LMDB notes about a tree: where it begins, and how much it holds.
struct LMDBTreeRecord {
    struct Counts: Equatable {
        var branchPages: UInt64 = 0
        var leafPages: UInt64 = 0
        var longValuePages: UInt64 = 0
        var entries: UInt64 = 0

        mutating func add(_ other: Self) {
            branchPages += other.branchPages
            leafPages += other.leafPages
            longValuePages += other.longValuePages
            entries += other.entries
        }
    }

    static let byteCount = 48
    static let noRoot = UInt64.max

    let options: UInt16
    let depth: Int
    let counts: Counts
    /// Nil: the tree is empty.
    let root: UInt64?

    init(options: UInt16, depth: Int, counts: Counts, root: UInt64?) {
        (self.options, self.depth, self.counts, self.root) = (options, depth, counts, root)
    }

    /// Requires the record's bytes to lie inside of the file.
    init(_ file: RawSpan, at place: Int) {
        let start = file.loadLittleEndian64(at: place)
        options = UInt16(truncatingIfNeeded: start >> 32)
        depth = Int(start >> 48)
        counts = Counts(
            branchPages: file.loadLittleEndian64(at: place + 8), leafPages: file.loadLittleEndian64(at: place + 16),
            longValuePages: file.loadLittleEndian64(at: place + 24), entries: file.loadLittleEndian64(at: place + 32))
        let root = file.loadLittleEndian64(at: place + 40)
        self.root = root == Self.noRoot ? nil : root
    }

    /// Its bytes, as little-endian words.
    var words: [UInt64] {
        [
            UInt64(options) << 32 | UInt64(depth) << 48, counts.branchPages, counts.leafPages, counts.longValuePages, counts.entries,
            root ?? Self.noRoot,
        ]
    }
}
