import EtcdBase

/// What is intact in a store's file that may be damaged anywhere.
///
/// Looks at each page by itself and relies on no tree: a value counts if its checksum fits its key and one of the buckets. So a damaged page
/// costs what was on it, and nothing else. Only the list of free pages is needed as a whole, since they hold what was deleted or replaced.
struct LMDBSalvage: ~Escapable {
    /// Of bucket `key`. The value lies in the file.
    struct Row {
        let revision: Revision
        let isTombstone: Bool
        let value: LMDBStructure.KeyPlace
        fileprivate let page: Int
    }

    struct Setting {
        let bucket: Bucket
        let key: [UInt8]
        let value: [UInt8]
        fileprivate let page: Int
    }

    let file: RawSpan
    /// In the order of their revisions.
    private(set) var rows: [Row] = []
    /// What the other buckets hold, in the order of the keys.
    private(set) var settings: [Setting] = []
    /// Places of values whose checksum is wrong, with their keys. Of a long row it is the place of its intact outline.
    private(set) var damaged: [(key: [UInt8], value: LMDBStructure.KeyPlace, isOutline: Bool, sum: UInt32)] = []
    /// The values of `rows` that come from another file. Their places are empty.
    private var repaired: [[UInt8]: [UInt8]] = [:]
    /// How many rows the buckets had, as far as that is known.
    private(set) var expectedRows: [Bucket: UInt64] = [:]
    let knowsFreePages: Bool

    /// Pages within long values hold bytes of users, which must not pass for pages of the store.
    private var isInValue: [Bool]
    private static let damagedMax = 10_000

    @_lifetime(copy file)
    init(_ file: RawSpan, path: String) {
        self.file = file
        let pageCount = file.byteCount / LMDBFormat.pageBytes
        // A file that was cut off may end with a part of a page.
        isInValue = [Bool](repeating: false, count: pageCount + 1)
        let metas = pageCount < 2 ? [] : [LMDBMeta(file, page: 0), LMDBMeta(file, page: 1)].filter(\.isOfStore)
        var free: [Bool]?
        // If only the older one is intact, rows of the last commit may be missing.
        if let newest = metas.max(by: { $0.transaction < $1.transaction }) {
            free = try? LMDBStructure.pagesOfFreeList(file, newest, path: path)
        }
        knowsFreePages = free != nil
        for page in 2..<max(2, free?.count ?? pageCount) where free?[page] != true { look(at: page) }
        let isInValue = isInValue
        rows.removeAll { isInValue[$0.page] }
        settings.removeAll { isInValue[$0.page] }
        rows = rows.ordered { $0.revision < $1.revision }
        settings = settings.ordered { $0.key.lexicographicallyPrecedes($1.key) }
    }

    /// Takes damaged rows from a bbolt file, if their checksums here confirm what that has.
    @_lifetime(self: copy self)
    mutating func repair(from path: String) throws(BoltError) {
        let reader: BoltReader = try BoltReader(unverified: path)
        let wanted: Set<[UInt8]> = Set(damaged.map(\.key))
        guard !wanted.isEmpty, let bucket = try reader.buckets().first(where: { $0.text == Bucket.key.name }) else { return }
        defer { rows = rows.ordered { $0.revision < $1.revision } }
        var cursor: BoltCursor = reader.cursor(over: bucket)
        while try cursor.next() {
            let key: [UInt8] = cursor.key.array
            guard wanted.contains(key), let place = damaged.firstIndex(where: { $0.key == key }), let row = RevisionKey.decode(cursor.key) else {
                continue
            }
            let sum: UInt32 = damaged[place].isOutline ? LongRow.sum(cursor.key, cursor.value) : LMDBSum.of(.key, cursor.key, cursor.value)
            guard sum == damaged[place].sum else { continue }
            damaged.remove(at: place)
            repaired[key] = cursor.value.array
            rows.append(Row(revision: row.revision, isTombstone: row.isTombstone, value: .init(place: 0, count: 0), page: 0))
        }
    }

    private func half(_ place: Int) -> Int { Int(file.byte(at: place)) | Int(file.byte(at: place + 1)) << 8 }

    @_lifetime(self: copy self)
    private mutating func look(at page: Int) {
        let start = page * LMDBFormat.pageBytes
        let listEnd = half(start + 12)
        guard file.loadLittleEndian64(at: start) == UInt64(page), half(start + 10) == Int(LMDBFormat.PageKind.leaf.rawValue),
            listEnd <= LMDBFormat.pageBytes
        else { return }
        for item in stride(from: LMDBFormat.headerBytes, to: listEnd - 1, by: 2) {
            let node = half(start + item)
            guard node <= LMDBFormat.pageBytes - LMDBFormat.nodeHeaderBytes else { continue }
            look(atNode: start + node, page)
        }
    }

    @_lifetime(self: copy self)
    private mutating func look(atNode node: Int, _ page: Int) {
        let header = file.loadLittleEndian64(at: node)
        let key = LMDBStructure.KeyPlace(place: node + LMDBFormat.nodeHeaderBytes, count: Int(header >> 48))
        let pageEnd = (page + 1) * LMDBFormat.pageBytes
        var (place, end, isLong) = (key.place + key.count, pageEnd, false)
        guard key.count > 0, place <= pageEnd else { return }
        let byteCount = Int(header & 0xFFFF_FFFF)
        switch LMDBFormat.DataKind(rawValue: UInt16(truncatingIfNeeded: header >> 32)) {
        case .inNode: break
        case .longValue:
            guard place + 8 <= pageEnd, case let first = file.loadLittleEndian64(at: place), first < isInValue.count else { return }
            (place, end, isLong) = (Int(first) * LMDBFormat.pageBytes + LMDBFormat.headerBytes, file.byteCount, true)
        case .treeRecord:
            let name = file._extracting(unchecked: key.place, count: key.count).array
            guard knowsFreePages, byteCount == LMDBTreeRecord.byteCount, place + byteCount <= pageEnd, let bucket = Bucket(name: name) else { return }
            expectedRows[bucket] = LMDBTreeRecord(file, at: place).counts.entries
            return
        case nil: return
        }
        guard byteCount >= LMDBSum.byteCount, place + byteCount <= end else { return }
        if takeLongRow(key, head: LMDBStructure.KeyPlace(place: place, count: byteCount), page) { return }
        let value = LMDBStructure.KeyPlace(place: place, count: byteCount - LMDBSum.byteCount)
        if take(key, value, page), isLong {
            for page in place / LMDBFormat.pageBytes...(place + byteCount - 1) / LMDBFormat.pageBytes { isInValue[page] = true }
        }
    }

    /// False: this is no intact head.
    @_lifetime(self: copy self)
    private mutating func takeLongRow(_ keyPlace: LMDBStructure.KeyPlace, head: LMDBStructure.KeyPlace, _ page: Int) -> Bool {
        let key = file._extracting(unchecked: keyPlace.place, count: keyPlace.count)
        guard let long = LongRow.head(key, stored: file._extracting(unchecked: head.place, count: head.count)),
            let (revision, isTombstone) = RevisionKey.decode(key)
        else { return false }
        if long.offset + long.byteCount <= file.byteCount,
            LongRow.sum(key, file._extracting(unchecked: long.offset, count: long.byteCount)) == long.sum
        {
            rows.append(Row(revision: revision, isTombstone: isTombstone, value: .init(place: long.offset, count: long.byteCount), page: page))
        } else if damaged.count < Self.damagedMax {
            damaged.append(
                (key.array, .init(place: head.place + LongRow.fieldBytes, count: head.count - LongRow.fieldBytes - LMDBSum.byteCount), true, long.sum)
            )
        }
        return true
    }

    /// False when the value is not what was written.
    @_lifetime(self: copy self)
    private mutating func take(_ keyPlace: LMDBStructure.KeyPlace, _ place: LMDBStructure.KeyPlace, _ page: Int) -> Bool {
        let key = file._extracting(unchecked: keyPlace.place, count: keyPlace.count)
        let value = file._extracting(unchecked: place.place, count: place.count)
        let sum = file.loadBigEndian32(at: place.place + place.count)
        if let (revision, isTombstone) = RevisionKey.decode(key), LMDBSum.of(.key, key, value) == sum {
            rows.append(Row(revision: revision, isTombstone: isTombstone, value: place, page: page))
            return true
        }
        for bucket in Bucket.allCases where bucket != .key && LMDBSum.of(bucket, key, value) == sum {
            var (whole, content) = (key.array, value.array)
            if whole.count == LMDBKey.cutBytes, let parts = LMDBKey.parts(value) {
                (whole, content) = (Array(content[parts.key]), Array(content[parts.value]))
            }
            settings.append(Setting(bucket: bucket, key: whole, value: content, page: page))
            return true
        }
        // What the main tree has beside the buckets has no checksum, and neither has the list of free pages.
        let isSetting = [LMDBEnvironment.formatKey, LMDBEnvironment.rowPagesKey].contains { key.array.elementsEqual($0.utf8) }
        let hasSum = !isSetting && (knowsFreePages || key.byteCount != 8)
        if hasSum, damaged.count < Self.damagedMax { damaged.append((key.array, place, false, sum)) }
        return false
    }
}

extension LMDBSalvage {
    /// Writes the rows as the file of a snapshot, without its digest.
    func write(to path: String) throws(BackendError) -> SalvageReport {
        var report: SalvageReport = report
        let (standIns, replacements) = (standIns(), replacements(in: report.incomplete.map(\.bucket)))
        (report.standIns, report.repairs) = (standIns.map(\.key), replacements.map(\.note))
        let all: [Setting] = (settings + replacements.map { Setting(bucket: $0.bucket, key: $0.key, value: $0.value, page: 0) })
            .ordered { $0.key.lexicographicallyPrecedes($1.key) }
        try BoltFile.write(path) { output throws(BackendError) in try addTrees(standIns, all, to: &output) }
        return report
    }

    /// Returns the number of the root's page.
    private func addTrees(_ standIns: [(key: [UInt8], value: [UInt8])], _ settings: [Setting], to output: inout BoltPageWriter)
        throws(BackendError) -> UInt64
    {
        var root = BoltTreeWriter()
        for bucket in Bucket.allCases {
            var tree = BoltTreeWriter()
            // Without the list of free pages, the place of a row before a change may still be there.
            var last: [UInt8] = []
            if bucket == .key {
                var waiting: ArraySlice<(key: [UInt8], value: [UInt8])> = standIns[...]
                for row in rows {
                    let key = RevisionKey(row.revision, tombstone: row.isTombstone).array
                    guard key != last else { continue }
                    while let first = waiting.first, first.key.lexicographicallyPrecedes(key) {
                        try tree.add(first.key.rawSpan, first.value.rawSpan, to: &output)
                        waiting.removeFirst()
                    }
                    last = key
                    if let value = repaired[key] {
                        try tree.add(key.rawSpan, value.rawSpan, to: &output)
                        continue
                    }
                    try tree.add(key.rawSpan, file._extracting(unchecked: row.value.place, count: row.value.count), to: &output)
                }
                // The writes in the log must get the revisions that clients have seen. etcd's restore raises the revision by such a row too.
                var next: Revision = Revision(main: (rows.last?.revision.main ?? 1) + 1, sub: 0)
                let isNextLost: Bool = damaged.contains { $0.key.starts(with: RevisionKey(next).array) }
                for (key, value) in waiting {
                    try tree.add(key.rawSpan, value.rawSpan, to: &output)
                    if let last = RevisionKey.decode(key.rawSpan)?.revision, last >= next { next = Revision(main: last.main, sub: last.sub &+ 1) }
                }
                if isNextLost {
                    let key: [UInt8] = RevisionKey(next).array
                    try tree.add(key.rawSpan, RawSpan(), to: &output)
                }
            }
            for setting in settings where setting.bucket == bucket && setting.key != last {
                last = setting.key
                try tree.add(setting.key.rawSpan, setting.value.rawSpan, to: &output)
            }
            if bucket == .v2, tree.entries == 0 { continue }
            let value = try BoltExport.complete(&tree, in: &output)
            try root.add(Array(bucket.name.utf8).rawSpan, value.rawSpan, isBucket: true, to: &output)
        }
        return try root.finish(in: &output)
    }

    /// What is there, and what is known to be missing.
    var report: SalvageReport {
        var found: [Bucket: Int] = [.key: rows.count]
        for setting in settings { found[setting.bucket, default: 0] += 1 }
        var report = SalvageReport(
            changes: rows.count, lastRevision: rows.last?.revision.main ?? 0, missing: missingRevisions, knowsFreePages: knowsFreePages)
        for bucket in Bucket.allCases {
            guard let expected = expectedRows[bucket], case let found = found[bucket] ?? 0, found < expected else { continue }
            report.incomplete.append(SalvageReport.Incomplete(bucket: bucket.name, found: found, expected: Int(clamping: expected)))
        }
        report.knowsAllCounts = expectedRows.count == Bucket.allCases.count && expectedRows.allSatisfy { found[$0] ?? 0 <= $1 }
        for (row, successor) in zip(damaged, successors()) {
            let value = file._extracting(unchecked: row.value.place, count: min(row.value.count, 1 << 10))
            report.damaged.append(SalvageReport.Damaged(key: row.key, valueStart: value.array, replacedAt: successor))
        }
        return report
    }

    var compactedRevision: Int64 {
        let compactions = [MetaKey.scheduledCompactRevision, .finishedCompactRevision].map(\.bytes)
        // The first change of a cluster has revision 2.
        return settings.reduce(Int64(1)) { last, setting in
            guard setting.bucket == .meta, compactions.contains(setting.key) else { return last }
            return max(last, RevisionKey.decode(setting.value.rawSpan)?.revision.main ?? 0)
        }
    }

    /// After a compaction every revision has its rows, numbered from 0.
    private var missingRevisions: [ClosedRange<Int64>] {
        let compacted: Int64 = compactedRevision
        var missing: [ClosedRange<Int64>] = []
        var last = Revision(main: compacted, sub: 0)
        for row in rows where row.revision.main > compacted {
            let revision = row.revision
            defer { last = revision }
            let isNext = revision.main == last.main ? revision.sub <= last.sub &+ 1 : revision.main == last.main + 1 && revision.sub == 0
            guard !isNext else { continue }
            let first = revision.main == last.main ? last.main : last.main + 1
            let end = revision.sub == 0 ? revision.main - 1 : revision.main
            if let previous = missing.last, previous.upperBound >= first - 1 {
                missing[missing.count - 1] = previous.lowerBound...end
            } else {
                missing.append(first...end)
            }
        }
        return missing
    }
}

extension LMDBMeta {
    fileprivate var isOfStore: Bool {
        magic == Self.magic && version == Self.version && pageBytes == LMDBFormat.pageBytes && kind == LMDBFormat.PageKind.meta.rawValue
    }
}
