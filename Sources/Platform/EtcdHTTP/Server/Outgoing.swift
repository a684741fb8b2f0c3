import EtcdBase

/// A piece of a stream's output: `head` and `shared` one after the other, after a gRPC prefix if there is one.
struct Outgoing {
    var head: Bytes
    var shared: Bytes?
    var prefixed: Bool
    /// Prefix included.
    var count: Int
    /// Set if the piece is long. The server then counts its block instead of `count`.
    var charge: SharedOutput.Charge?

    init(head: Bytes, shared: Bytes?, prefixed: Bool) {
        self.head = head
        self.shared = shared
        self.prefixed = prefixed
        count = (prefixed ? 5 : 0) + head.count + (shared?.count ?? 0)
    }

    /// The bytes will wait. Until they are sent, they would keep the whole blocks in memory that they are small parts of.
    mutating func separate() {
        if head.count < head.block.count / Self.partMin { head = Bytes(copying: head.span) }
        if let rest = shared, rest.count < rest.block.count / Self.partMin { shared = Bytes(copying: rest.span) }
    }

    private static let partMin = 8

    /// Many streams share an event. They seldom share a whole answer, so only a very long one is worth looking up.
    var mayBeRepeated: Bool { shared != nil || count >= 8 * SharedOutput.pieceBytesMin }

    /// The part that has nearly all of a long piece. Nil if both parts are long.
    var longPart: Bytes? {
        guard let shared, shared.count > head.count else { return count - head.count < SharedOutput.pieceBytesMin ? head : nil }
        return head.count < SharedOutput.pieceBytesMin ? shared : nil
    }

    /// Appends the bytes from `start` on, at most `limit`, and returns how many.
    func copy(from start: Int, upTo limit: Int, into out: inout ByteBuffer) -> Int {
        var skip = start
        var rest = limit
        if prefixed { copyPrefix(&skip, &rest, into: &out) }
        let fromHead = min(rest, max(0, head.count - skip))
        if fromHead > 0 { out.append(head.span._extracting(unchecked: skip, count: fromHead)) }
        rest -= fromHead
        guard rest > 0, let shared else { return limit - rest }
        skip = max(0, skip - head.count)
        let fromShared = min(rest, max(0, shared.count - skip))
        if fromShared > 0 { out.append(shared.span._extracting(unchecked: skip, count: fromShared)) }
        return limit - rest + fromShared
    }

    /// These bytes without a copy. Nil unless they are all in `head` or all in `shared`.
    func slice(from start: Int, count: Int) -> Bytes? {
        let inHead: Int = start - (prefixed ? 5 : 0)
        if inHead >= 0, inHead + count <= head.count { return head.slice(inHead, count: count) }
        let inShared: Int = inHead - head.count
        guard let shared, inShared >= 0, inShared + count <= shared.count else { return nil }
        return shared.slice(inShared, count: count)
    }

    /// Compression flag and length (gRPC over HTTP/2, "Length-Prefixed-Message"). Leaves in `skip` what of the parts is sent.
    private func copyPrefix(_ skip: inout Int, _ rest: inout Int, into out: inout ByteBuffer) {
        let length = UInt32(truncatingIfNeeded: count - 5)
        if skip == 0, rest >= 5 {
            out.append(0)
            out.append(bigEndian: length)
            rest -= 5
            return
        }
        while skip < 5, rest > 0 {
            out.append(skip == 0 ? 0 : UInt8(truncatingIfNeeded: length >> UInt32(8 * (4 - skip))))
            skip += 1
            rest -= 1
        }
        skip = max(0, skip - 5)
    }
}
