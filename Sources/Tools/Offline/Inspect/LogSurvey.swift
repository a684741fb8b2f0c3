import DataFiles
import EtcdBase
import EtcdSystem
import EtcdWire
import Storage

/// What a member's log holds, as far as it can be read: its owner, its end, and which entries count.
///
/// Unlike a member's start it needs no `.snap` file, keeps no entry in memory, and takes damage as the end of the log. The log is read once here,
/// and again for the entries: only its end tells whether an entry was committed or replaced (formats.md §2.5).
package struct LogSurvey {
    package enum Fate: String { case committed, uncommitted, replaced }

    package private(set) var member = MemberID.zero
    package private(set) var cluster = ClusterID.zero
    package private(set) var state = HardState()
    package private(set) var lastIndex = LogIndex.zero
    /// Of the newest snapshot that the log confirms.
    package private(set) var snapshotIndex = LogIndex.zero
    /// Why the log could not be read to its end.
    package private(set) var damage: String?
    /// An interrupted write at the end, which a member would cut off.
    package private(set) var tear: String?

    private let directory: String
    private let segments: [WALSegmentName]
    private var endsEarly = false
    private var knowsSyncedEnd: Bool = false
    private var entryCount = 0
    /// The first index of each term, ascending.
    private var terms: [(first: LogIndex, term: Term)] = []
    /// Of the entries that were read before number `before`, those from `index` on were replaced. Both ascend.
    private var cuts: [(before: Int, index: LogIndex)] = []
    private var unconfirmed: WALSnapshot?

    /// Leaves out the segments that end before the index `from`, and passes over records with a wrong checksum before the entry `needlessThrough`.
    package init(_ directory: String, from: LogIndex = .zero, needlessThrough: LogIndex = .zero) throws(ToolError) {
        let names: [WALSegmentName] = try reported { try Files.list(directory).compactMap { WALSegmentName(fileName: $0) }.ordered() }
        self.directory = directory
        segments = Array(names[(names.lastIndex { $0.index <= from } ?? 0)...])
        lastIndex = segments.first?.index.previous ?? .zero
        let syncedEnd = SyncedEnd.read(in: directory)
        var records = LogRecords(directory, segments)
        do throws(ToolError) {
            while let (type, data) = try records.next(skipsDamage: member != .zero && lastIndex < needlessThrough) {
                guard note(type, data) else { throw records.failure(WALError.Damage.badContent(type).description) }
            }
        } catch { damage = error.description }
        tear = records.tear
        let end = records.position
        knowsSyncedEnd = syncedEnd != nil
        endsEarly = syncedEnd.map { end < ($0.sequence, $0.offset) } ?? false
    }

    /// Why the log lacks entries that it once had; nil if nothing says so.
    var loss: String? {
        if let damage { return "the log is damaged behind entry \(lastIndex): \(damage)" }
        if let tear, !knowsSyncedEnd {
            return "the log breaks off after entry \(lastIndex), which is harmless only after a power loss: \(tear)"
        }
        return endsEarly || state.commit > lastIndex ? "the log in \(directory) is cut off after entry \(lastIndex)" : nil
    }

    /// Earlier entries are in no segment that was read.
    package var firstIndex: LogIndex { segments.first?.index ?? .zero }

    /// The term of an entry that counts; zero if the segments that were read do not tell.
    package func term(at index: LogIndex) -> Term { terms.last { $0.first <= index }?.term ?? .zero }

    /// Calls `body` with the entries in the order in which they were written, until it returns false.
    ///
    /// `applied`: the database's index. What it has applied is committed, although the log may say so only with its next write.
    package func forEach(applied: LogIndex = .zero, _ body: (Entry, Fate) throws(ToolError) -> Bool) throws(ToolError) {
        var records = LogRecords(directory, segments)
        var (number, cut) = (0, 0)
        while number < entryCount, let (type, data) = try records.next(skipsDamage: true) {
            guard type == .entry, let entry = Entry(decoding: data) else { continue }
            while cut < cuts.count, cuts[cut].before <= number { cut += 1 }
            let isReplaced = cut < cuts.count && cuts[cut].index <= entry.index
            guard try body(entry, isReplaced ? .replaced : entry.index <= max(state.commit, applied) ? .committed : .uncommitted) else { return }
            number += 1
        }
    }

    /// False if the record is not what its type says.
    private mutating func note(_ type: WALRecordType, _ data: Bytes) -> Bool {
        switch type {
        case .checksum: break
        case .metadata:
            guard let owner = try? Etcdserverpb.Metadata(decoding: data) else { return false }
            (member, cluster) = (MemberID(owner.nodeID), ClusterID(owner.clusterID))
        case .entry:
            guard let entry = Entry(decoding: data) else { return false }
            if entry.index <= lastIndex { cut(from: entry.index) }
            append(entry.index, entry.term)
            entryCount += 1
        case .state:
            guard let next = HardState(decoding: data.span) else { return false }
            state = next
            confirmSnapshot()
        case .snapshot:
            guard let snapshot = WALSnapshot(decoding: data.span) else { return false }
            unconfirmed = snapshot
            confirmSnapshot()
        }
        return true
    }

    /// A snapshot counts once its index is committed. One from a leader takes the place of a log that does not lead to it.
    private mutating func confirmSnapshot() {
        guard let snapshot = unconfirmed, snapshot.index <= state.commit else { return }
        unconfirmed = nil
        snapshotIndex = max(snapshotIndex, snapshot.index)
        let known = term(at: snapshot.index)
        guard snapshot.index > lastIndex || (known != .zero && known != snapshot.term) else { return }
        if snapshot.index <= lastIndex { cut(from: snapshot.index) }
        append(snapshot.index, snapshot.term)
    }

    private mutating func append(_ index: LogIndex, _ term: Term) {
        if terms.last?.term != term { terms.append((index, term)) }
        lastIndex = index
    }

    private mutating func cut(from index: LogIndex) {
        while let last = terms.last, last.first >= index { terms.removeLast() }
        while let last = cuts.last, last.index >= index { cuts.removeLast() }
        cuts.append((entryCount, index))
    }
}

/// The records of consecutive segments, with one window of a file in memory.
private struct LogRecords: ~Copyable {
    private(set) var tear: String?
    private let directory: String
    private var waiting: ArraySlice<WALSegmentName>
    private var segment: WALSegmentName?
    private var file: FileDescriptor?
    private var decoder = WALDecoder(fileSize: 0, continuing: 0, recordBytesMax: 0)
    private var window = (start: 0, bytes: Bytes())
    private var recordOffset = 0
    private let limits = WALLimits()

    init(_ directory: String, _ segments: [WALSegmentName]) { (self.directory, waiting) = (directory, segments[...]) }

    /// The sequence number of the segment, and the end of the last whole record in it.
    var position: (UInt64, Int) { (segment?.sequence ?? 0, recordOffset) }

    func failure(_ reason: String) -> ToolError { ToolError("\(directory)/\(segment?.description ?? ""), offset \(recordOffset): \(reason)") }

    mutating func next(skipsDamage: Bool) throws(ToolError) -> (WALRecordType, Bytes)? {
        while true {
            recordOffset = decoder.offset
            let step: WALDecoder.Step
            let (start, bytes) = window
            do { step = try decoder.next(in: bytes.span, startingAt: start) } catch {
                guard skipsDamage, case .checksum(let stored, _) = error else { throw failure(error.description) }
                decoder.skipRecord(withSum: stored, in: bytes.span, startingAt: start)
                continue
            }
            switch step {
            case .record(let type, let data): return (type, bytes.slice(Int(data.offset), count: data.count))
            case .needs(let count): try read(count)
            case .torn(let kind):
                guard waiting.isEmpty, recordOffset > 0 else { throw failure(kind.description) }
                tear = failure(kind.description).description
                return nil
            case .end:
                guard segment == nil || recordOffset > 0 else { throw failure("the segment has no header") }
                guard let name = waiting.popFirst() else { return nil }
                try open(name)
            }
        }
    }

    private mutating func open(_ name: WALSegmentName) throws(ToolError) {
        if let segment, segment.sequence &+ 1 != name.sequence { throw failure("the segment between this one and \(name) is missing") }
        do throws(FileError) {
            let opened = try FileDescriptor("\(directory)/\(name)")
            decoder = WALDecoder(fileSize: try opened.size(), continuing: decoder.sum, recordBytesMax: limits.recordBytesMax)
            file = consume opened
        } catch { throw ToolError("\(error)") }
        (segment, window) = (name, (0, Bytes()))
    }

    private mutating func read(_ count: Int) throws(ToolError) {
        var buffer = ByteBuffer()
        do { _ = try file?.read(max(count, limits.readWindowBytes), at: decoder.offset, into: &buffer) } catch { throw ToolError("\(error)") }
        guard buffer.count >= count else { throw failure("the file has become shorter while it was read") }
        window = (decoder.offset, Bytes(buffer.freeze()))
    }
}
