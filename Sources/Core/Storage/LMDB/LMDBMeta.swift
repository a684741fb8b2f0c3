import EtcdBase

/// A meta page: the state of the store after a transaction.
struct LMDBMeta {
    static let magic: UInt32 = 0xBEEF_C0DE
    static let version: UInt32 = 1

    let kind: UInt16
    let magic: UInt32
    let version: UInt32
    let pageBytes: UInt32
    let freeList: LMDBTreeRecord
    let main: LMDBTreeRecord
    let lastPage: UInt64
    let transaction: UInt64

    /// Requires a file with both meta pages.
    init(_ file: RawSpan, page: Int) {
        let start = page * LMDBFormat.pageBytes
        func half(_ offset: Int) -> UInt32 { UInt32(truncatingIfNeeded: file.loadLittleEndian64(at: start + offset)) }
        kind = UInt16(truncatingIfNeeded: half(10))
        magic = half(16)
        version = half(20)
        pageBytes = half(40)
        freeList = LMDBTreeRecord(file, at: start + 40)
        main = LMDBTreeRecord(file, at: start + 88)
        lastPage = file.loadLittleEndian64(at: start + 136)
        transaction = file.loadLittleEndian64(at: start + 144)
    }

    /// A meta page, in words of eight bytes: that of a store in which nothing was ever committed, unless the other arguments say more.
    static func words(
        page: UInt64, main: LMDBTreeRecord = LMDBTreeRecord(options: 0, depth: 0, counts: .init(), root: nil), lastPage: UInt64 = 1,
        transaction: UInt64 = 0
    ) -> [UInt64] {
        var freeList = LMDBTreeRecord(options: LMDBFormat.freeListOptions, depth: 0, counts: .init(), root: nil).words
        freeList[0] |= UInt64(LMDBFormat.pageBytes)
        var words = [page, UInt64(LMDBFormat.PageKind.meta.rawValue) << 16, UInt64(magic) | UInt64(version) << 32]
        // LMDB writes the size of the map with its next commit.
        words += [0, 0]
        words += freeList + main.words + [lastPage, transaction]
        return words + [UInt64](repeating: 0, count: LMDBFormat.pageBytes / 8 - words.count)
    }
}
