import EtcdBase

extension LMDBMeta {
    /// Both meta pages. Throws if one of them is not what LMDB writes there.
    ///
    /// `start` holds the file's first two pages, or all of a shorter file.
    static func both(in start: RawSpan, fileBytes: Int, path: String) throws(BackendError) -> [LMDBMeta] {
        let isWhole = start.byteCount >= 2 * LMDBFormat.pageBytes
        let metas = isWhole ? [LMDBMeta(start, page: 0), LMDBMeta(start, page: 1)] : []
        guard metas.contains(where: { $0.magic == magic }) || beginsLikeStore(start) else { throw .notOurs(path: path, reason: "not an LMDB file") }
        guard isWhole else { throw .corrupt(path: path, reason: "it ends after \(fileBytes) bytes") }
        if metas[0].version == metas[1].version, metas[0].version > version {
            throw .newerFormat(path: path, found: "LMDB version \(metas[0].version)", known: "LMDB version \(version)")
        }
        for (page, meta) in metas.enumerated() {
            guard meta.magic == magic else { throw .corrupt(path: path, reason: "meta page \(page) has no magic number") }
            guard meta.kind == LMDBFormat.PageKind.meta.rawValue, meta.version == version, meta.pageBytes == LMDBFormat.pageBytes else {
                let found = "kind \(meta.kind), version \(meta.version) and a page size of \(meta.pageBytes) bytes"
                throw .corrupt(path: path, reason: "meta page \(page) has \(found)")
            }
        }
        return metas
    }

    /// The meta page from which LMDB takes the state of the store: that of the last transaction. After a power loss that can be the one before
    /// the last commit, which is as good.
    static func latest(in start: RawSpan, fileBytes: Int, path: String) throws(BackendError) -> LMDBMeta {
        let metas = try both(in: start, fileBytes: fileBytes, path: path)
        let page = metas[1].transaction > metas[0].transaction ? 1 : 0
        guard Int(metas[page].transaction & 1) == page else {
            throw .corrupt(path: path, reason: "meta page \(page) has transaction \(metas[page].transaction), which belongs into the other one")
        }
        try metas[page].checkLastPage(fileBytes: fileBytes, path: path)
        return metas[page]
    }

    /// The file may end before the last page, because free pages need not be written. Each takes eight bytes of the free list.
    func checkLastPage(fileBytes: Int, path: String) throws(BackendError) {
        guard lastPage >= 1, lastPage < UInt64(fileBytes / LMDBFormat.pageBytes + fileBytes / 8) else {
            throw .corrupt(path: path, reason: "it has \(fileBytes) bytes, and its last page is \(lastPage)")
        }
    }

    /// Whether these bytes can be the beginning of a store that was never written or was lost.
    private static func beginsLikeStore(_ start: RawSpan) -> Bool {
        let kind = UInt8(LMDBFormat.PageKind.meta.rawValue)
        for place in 0..<min(start.byteCount, LMDBFormat.headerBytes) {
            let byte = start.byte(at: place)
            guard byte == 0 || (place == 10 && byte == kind) else { return false }
        }
        return true
    }
}
