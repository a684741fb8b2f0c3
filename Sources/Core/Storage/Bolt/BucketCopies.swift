import EtcdBase

/// The buckets other than `key` as they were when an export began. Commits change them in place, so the export needs a copy. Leases, users and
/// v2 keys can take most of a member's memory, so all but the last chunk of each bucket go into a file. Background thread.
struct BucketCopies: ~Copyable {
    private enum Place {
        case memory(Bytes)
        case file(any SpillFile, offset: Int, count: Int)
    }

    private var chunks: [(place: Place, endOf: Bucket?)] = []
    /// Nil: everything stays in memory.
    private let file: (any SpillFile)?
    private var fileBytes: Int = 0
    /// The chunk that is being filled. An entry is the lengths of its key and value, the key and the value.
    private var open: ByteBuffer = .init()

    private static var chunkBytes: Int { 256 << 10 }

    init(in file: (any SpillFile)?) { self.file = file }

    var chunkCount: Int { chunks.count }

    mutating func add(_ key: RawSpan, _ value: RawSpan) throws(BackendError) {
        open.append(bigEndian: UInt32(key.byteCount))
        open.append(bigEndian: UInt32(value.byteCount))
        open.append(key)
        open.append(value)
        guard open.count >= Self.chunkBytes else { return }
        guard let file else { return chunks.append((.memory(Bytes(open.freeze())), nil)) }
        try file.append(open.span)
        chunks.append((.file(file, offset: fileBytes, count: open.count), nil))
        fileBytes += open.count
        open.removeAll()
    }

    mutating func end(_ bucket: Bucket) { chunks.append((.memory(Bytes(open.freeze())), bucket)) }

    /// Adds the entries of a chunk to `tree`. Returns their size, and the bucket that ends with them.
    func write(
        chunk number: Int, to tree: inout BoltTreeWriter, in pages: inout BoltPageWriter
    ) throws(BackendError) -> (byteCount: Int, endOf: Bucket?) {
        let bytes =
            switch chunks[number].place {
            case .memory(let bytes): bytes
            case .file(let file, let offset, let count): try file.read(count, at: offset)
            }
        let span = bytes.span
        var offset = 0
        while offset < bytes.count {
            let key = offset + 8
            guard key <= bytes.count else { throw .damagedSpill }
            let value = key + Int(span.loadBigEndian32(at: offset))
            offset = value + Int(span.loadBigEndian32(at: offset + 4))
            guard offset <= bytes.count else { throw .damagedSpill }
            try tree.add(span.extracting(key..<value), span.extracting(value..<offset), to: &pages)
        }
        return (bytes.count, chunks[number].endOf)
    }
}
