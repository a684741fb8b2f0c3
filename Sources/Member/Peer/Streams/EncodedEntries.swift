import EtcdBase

/// Entries encoded for the append stream (each after its length), shared by all peers that receive the same entries.
struct EncodedEntries {
    let first: LogPosition
    let last: LogPosition
    let bytes: Bytes

    init(_ entries: [Entry]) {
        first = entries[0].position
        last = entries[entries.count - 1].position
        var capacity = 0
        for index in entries.indices { capacity += RaftpbCodec.size(entries[index]) + 8 }
        var out = ByteBuffer(capacity: capacity)
        for index in entries.indices {
            out.append(bigEndian: UInt64(RaftpbCodec.size(entries[index])))
            RaftpbCodec.encode(entries[index], into: &out)
        }
        bytes = Bytes(out.freeze())
    }

    /// An entry's index and term determine its content and that of all entries before it (Log Matching, Raft §5.3).
    func holds(_ entries: [Entry]) -> Bool {
        guard let a = entries.first, let b = entries.last else { return false }
        return a.position == first && b.position == last
    }
}

extension Entry {
    var position: LogPosition { LogPosition(index: index, term: term) }
}
