import EtcdBase

/// Builds one bucket's tree from its entries in ascending order, from the leaves up. Memory: a page for each level.
///
/// A page is written when the next entry does not fit; its first key and number then go to the level above. A leaf that would be left with much
/// free space gets overflow pages and goes on: entries of 4 KB would otherwise take 8 KB each.
struct BoltTreeWriter: ~Copyable {
    /// etcd reads and writes a leaf as a whole.
    private static let leafBytesMax: Int = 64 << 10

    private struct Branch {
        var children: [(key: [UInt8], page: UInt64)] = []
        var bytes = BoltFormat.headerBytes
        var hasWritten = false
    }

    private var leaf = BoltLeaf()
    private var firstKey: [UInt8] = []
    private var levels: [Branch] = [Branch()]
    private(set) var entries = 0

    init() {}

    /// Whether an entry of so many bytes belongs on the next leaf.
    private func isLeafFull(for entryBytes: Int) -> Bool {
        guard leaf.count > 0 else { return false }
        let room = BoltFormat.pageBytes * BoltFormat.pageCount(ofBytes: leaf.pageBytes)
        guard leaf.pageBytes + BoltFormat.elementBytes + entryBytes > room else { return false }
        return room - leaf.pageBytes <= room / 16 || room >= Self.leafBytesMax
    }

    /// Requires a key greater than the last one, and sizes below 2 GiB.
    mutating func add(
        _ key: RawSpan, _ value: RawSpan, isBucket: Bool = false, to file: inout BoltPageWriter
    ) throws(BackendError) {
        try count(key, valueBytes: value.byteCount, isBucket: isBucket, to: &file)
        leaf.bytes.append(key)
        leaf.bytes.append(value)
    }

    /// The same without a value, for pages that are only laid out.
    mutating func count(
        _ key: RawSpan, valueBytes: Int, isBucket: Bool = false, to file: inout BoltPageWriter
    ) throws(BackendError) {
        let bytes = key.byteCount + valueBytes
        if isLeafFull(for: bytes) { try writeLeaf(to: &file) }
        if leaf.count == 0 { firstKey = key.array }
        leaf.addElement(keyBytes: key.byteCount, valueBytes: valueBytes, isBucket: isBucket)
        entries += 1
    }

    /// Writes the remaining pages and returns the number of the root's page.
    mutating func finish(in file: inout BoltPageWriter) throws(BackendError) -> UInt64 {
        if leaf.count > 0 || !hasWrittenPages { try writeLeaf(to: &file) }
        var number = 0
        while levels[number].hasWritten || levels[number].children.count > 1 {
            if !levels[number].children.isEmpty { try writeBranch(number, to: &file) }
            number += 1
        }
        assert(levels[number].children.count == 1)
        return levels[number].children[0].page
    }

    /// The bucket's value in its parent, containing all entries, or nil when it is too large for that. Requires that no page was
    /// written.
    func inlineValue() -> Bytes? {
        assert(!levels[0].hasWritten && levels[0].children.isEmpty)
        guard leaf.pageBytes <= BoltFormat.inlineBytesMax else { return nil }
        var value = ByteBuffer()
        value.append(littleEndian: UInt64(0))
        value.append(littleEndian: UInt64(0))
        value.appendBoltHeader(id: 0, flags: BoltFormat.leafFlag, count: leaf.count)
        leaf.appendBody(to: &value)
        return Bytes(value.freeze())
    }

    var hasWrittenPages: Bool { levels[0].hasWritten || !levels[0].children.isEmpty }

    private mutating func writeLeaf(to file: inout BoltPageWriter) throws(BackendError) {
        let page = try file.append(
            flags: BoltFormat.leafFlag, count: leaf.count, bodyBytes: leaf.pageBytes - BoltFormat.headerBytes
        ) { leaf.appendBody(to: &$0) }
        leaf.removeAll()
        try addChild(firstKey, page, level: 0, to: &file)
    }

    mutating func addChild(_ key: [UInt8], _ page: UInt64, level: Int, to file: inout BoltPageWriter) throws(BackendError) {
        if level == levels.count { levels.append(Branch()) }
        let bytes = BoltFormat.elementBytes + key.count
        if levels[level].children.count >= 3, levels[level].bytes + bytes > BoltFormat.pageBytes {
            // bbolt panics when it rebalances an only child, so one stays for the next page.
            let last: (key: [UInt8], page: UInt64) = levels[level].children.removeLast()
            try writeBranch(level, to: &file)
            try addChild(last.key, last.page, level: level, to: &file)
        }
        levels[level].children.append((key, page))
        levels[level].bytes += bytes
    }

    static func branchBody(_ children: [(key: [UInt8], page: UInt64)]) -> ByteBuffer {
        var body = ByteBuffer(capacity: BoltFormat.pageBytes)
        var position = UInt32(children.count * BoltFormat.elementBytes)
        for child in children {
            body.append(littleEndian: position)
            body.append(littleEndian: UInt32(child.key.count))
            body.append(littleEndian: child.page)
            position = position + UInt32(child.key.count) - UInt32(BoltFormat.elementBytes)
        }
        for child in children { body.append(child.key) }
        return body
    }

    private mutating func writeBranch(_ level: Int, to file: inout BoltPageWriter) throws(BackendError) {
        let children = levels[level].children
        let body: ByteBuffer = Self.branchBody(children)
        let page = try file.append(flags: BoltFormat.branchFlag, count: children.count, bodyBytes: body.count) { $0.append(body.span) }
        levels[level] = Branch(hasWritten: true)
        try addChild(children[0].key, page, level: level + 1, to: &file)
    }
}
