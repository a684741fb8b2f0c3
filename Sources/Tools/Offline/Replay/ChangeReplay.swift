import EtcdBase
import EtcdSystem

/// Collects the changes from a snapshot's revision up to a revision or an instant, from files that may overlap. Decides which revision is the last.
/// Takes each revision once, and refuses to go past a missing one. The rows wait in a file, so that memory is one file of changes and the leases.
package final class ChangeReplay {
    /// The snapshot's revision.
    let base: Int64
    /// The last one that was taken.
    package private(set) var revision: Int64
    /// The first revision that was not taken, and between which times it was made.
    package private(set) var following: (revision: Int64, notBefore: Int64, seen: Int64)?
    /// The granted TTL of each lease, as it was last known by `revision`.
    private(set) var leaseSeconds: [Int64: Int64] = [:]
    /// The last compaction to a revision up to `revision`, whenever it was done; 0 if none is known.
    package var compaction: Int64 { compactions.filter { $0 <= revision }.max() ?? 0 }
    package var compactions: [Int64] = []
    package private(set) var states = RecordedStates()
    /// By revision. A recorder writes one at the end of a file, and the cluster's when it goes on after a pause.
    private var digests: [Int64: Int64] = [:]

    private let limit: (revision: Int64, milliseconds: Int64)
    private let spool: FileDescriptor
    private var blockBytes: [Int] = []
    private var spoolBytes = 0

    /// Takes the revisions up to `through` that were seen by that time. `spool` is a file that may be overwritten.
    package init(after base: Int64, through: Int64, seenBy milliseconds: Int64, spool: String) throws(ToolError) {
        (self.base, revision, limit) = (base, base, (through, milliseconds))
        do throws(FileError) { self.spool = try FileDescriptor(spool, [.write]) } catch { throw ToolError("\(error)") }
    }

    /// Takes nothing of a file that is malformed. One that comes after the last revision may still tell the TTL of a lease.
    package func add(_ file: RawSpan, _ header: ChangeRecords.Header) throws(ToolError) {
        var records = try ChangeRecords(file: file, header)
        guard following != nil || header.after <= revision else { throw ToolError("revisions \(revision + 1) to \(header.after) are missing") }
        var (start, end, position) = (0, 0, records.position)
        var isTaking = false
        while let record = try records.next(in: file) {
            switch record {
            case .revision(let number, let notBefore, let seen):
                isTaking = following == nil && number > revision
                if isTaking, number > limit.revision || seen > limit.milliseconds { (following, isTaking) = ((number, notBefore, seen), false) }
                if isTaking { (revision, start) = (number, start == 0 ? position : start) }
            case .row: if isTaking { end = records.position }
            // A client may give the id of an ended lease to a new one.
            case .lease(let id, let seconds, let asked): if asked <= revision || leaseSeconds[id] == nil { leaseSeconds[id] = seconds }
            case .compaction(let number): compactions.append(number)
            case .steady(let state): states.states.append(state)
            case .leases(let leases): states.add(leases: leases)
            case .digest(let digest, let number):
                guard number >= base, number < limit.revision, following == nil, digests.updateValue(digest, forKey: number) ?? digest != digest
                else { break }
                throw ToolError("after revision \(number) it goes on with another history, as after a restore; take a later backup")
            }
            position = records.position
        }
        guard end > start else { return }
        try reported { try spool.write(file._extracting(unchecked: start, count: end - start), at: spoolBytes) }
        blockBytes.append(end - start)
        spoolBytes += end - start
    }

    /// The rows that were taken, in order.
    func forEachRow(_ body: (Revision, _ isTombstone: Bool, RawSpan) throws -> Void) throws {
        var block = ByteBuffer()
        var (offset, row) = (0, Revision(main: base, sub: 0))
        for count in blockBytes {
            block.removeAll()
            guard try spool.read(count, at: offset, into: &block) == count else { throw FileError("read", spool.path, code: 0) }
            offset += count
            let bytes = block.span
            var records = ChangeRecords(byteCount: count)
            while let record = try records.next(in: bytes) {
                switch record {
                case .revision(let number, _, _): row = Revision(main: number, sub: 0)
                case .row(let range, let isTombstone):
                    try body(row, isTombstone, bytes.subscripted(range))
                    row.sub += 1
                case .lease, .compaction, .steady, .leases, .digest: break
                }
            }
        }
    }
}
