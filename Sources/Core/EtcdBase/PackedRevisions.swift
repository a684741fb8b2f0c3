/// Ascending revisions in about two bytes each, instead of sixteen. They are read from the first on.
///
/// Each is stored as the distance to the one before: a varint with the distance of the main revisions and a flag, and if that is set, a varint
/// for the sub revision. Within one main revision, that is a distance too.
package struct PackedRevisions: Sendable, Sequence, IteratorProtocol {
    private var bytes: [UInt8] = []
    /// Where the revision after `first` begins.
    private var offset: Int = 0
    private var last: Revision = Revision(main: 0, sub: 0)
    package private(set) var first: Revision?

    /// Requires revisions that ascend and are not negative.
    package init(_ ascending: [Revision] = []) { for revision in ascending { append(revision) } }

    /// Neither may have been read from.
    package init(merging one: consuming PackedRevisions, _ other: consuming PackedRevisions) {
        bytes.reserveCapacity(one.bytes.count + other.bytes.count + 20)
        while let a = one.first, let b = other.first {
            append(b < a ? b : a)
            if b < a { other.removeFirst() } else { one.removeFirst() }
        }
        while let rest = one.next() ?? other.next() { append(rest) }
    }

    package mutating func next() -> Revision? {
        defer { if first != nil { removeFirst() } }
        return first
    }

    /// Afterwards, `first` is the first one that is not before `bound`.
    package mutating func remove(before bound: Revision) { while let first, first < bound { removeFirst() } }

    private mutating func removeFirst() {
        guard offset < bytes.count, let before = first else { return first = nil }
        let head: UInt64 = readVarint()
        let sub: Int64 = head & 1 == 0 ? 0 : Int64(readVarint())
        first = Revision(main: before.main + Int64(head >> 1), sub: head >> 1 == 0 ? before.sub + sub : sub)
    }

    private mutating func append(_ revision: Revision) {
        defer { last = revision }
        guard first != nil else { return first = revision }
        precondition(last <= revision && revision.sub >= 0, "packed revisions must ascend")
        let distance: UInt64 = UInt64(revision.main - last.main)
        let sub: Int64 = distance == 0 ? revision.sub - last.sub : revision.sub
        appendVarint(distance << 1 | (sub == 0 ? 0 : 1))
        if sub != 0 { appendVarint(UInt64(sub)) }
    }

    private mutating func appendVarint(_ number: UInt64) {
        var rest: UInt64 = number
        while rest >= 0x80 {
            bytes.append(UInt8(truncatingIfNeeded: rest) | 0x80)
            rest >>= 7
        }
        bytes.append(UInt8(truncatingIfNeeded: rest))
    }

    private mutating func readVarint() -> UInt64 {
        var (number, shift): (UInt64, UInt64) = (0, 0)
        while true {
            let byte: UInt8 = bytes[offset]
            offset += 1
            number |= UInt64(byte & 0x7F) &<< shift
            if byte < 0x80 { return number }
            shift += 7
        }
    }
}
