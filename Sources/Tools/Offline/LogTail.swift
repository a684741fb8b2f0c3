import DataFiles
import EtcdBase
import EtcdSystem
import StateMachine
import Storage
import TextFormats

/// The entries of a member's log that its database lacks. Decides whether they continue that database, and says what is left out.
///
/// A log that is damaged, incomplete or another member's is no error: the database is of use without it. `LogReplay` applies the entries.
struct LogTail {
    private(set) var findings = LogFindings()
    /// There are requests to apply, or a database that the leader has sent.
    private(set) var isNeeded = false

    private let files: StoredFiles
    private let directory: String
    /// The position of the database to which the entries are applied.
    private var start: LogIndex
    /// The leader's database, which the member had accepted and not yet installed.
    private var received: String?
    /// The indexes of the later entries that ask for anything, ascending.
    private var requests: [LogIndex] = []
    private var loss: String?

    init(of files: StoredFiles, in directory: String, after applied: LogIndex) {
        (self.files, self.directory, start) = (files, directory, applied)
        do { try survey() } catch { giveUp(error.description) }
    }

    private var snapshots: SnapFiles? { files.member.map { DataPaths(member: $0).snapshots } }

    private mutating func giveUp(_ reason: String) {
        isNeeded = false
        findings = LogFindings(lack: "the database of \(files.path) is taken as it is, and may lack acknowledged writes: \(reason)")
    }

    private mutating func survey() throws(ToolError) {
        let log = try LogSurvey(directory, from: start, needlessThrough: start)
        if log.snapshotIndex > start, let snapshots {
            let path = "\(snapshots.directory)/\(GoText.hex(log.snapshotIndex.rawValue, width: 16)).snap.db"
            if Files.stamp(path) != nil { (received, start) = (path, log.snapshotIndex) }
        }
        loss = log.loss
        guard log.lastIndex >= start else {
            throw ToolError(
                loss ?? "the log in \(directory) ends at entry \(log.lastIndex), before the database's "
                    + "\(start); it is cut off or belongs to another member")
        }
        var last = start
        if log.lastIndex > start {
            try log.forEach { entry, fate in
                guard fate != .replaced, entry.index == last.next else { return true }
                last = entry.index
                if EntryContent(entry) != .nothing { requests.append(entry.index) }
                return true
            }
        }
        guard last == log.lastIndex else {
            throw ToolError("the database is behind its log in \(directory), which lacks entry \(last.next). Another member may have more")
        }
        isNeeded = received != nil || !requests.isEmpty
        if !isNeeded { conclude(applied: start, certain: start) }
    }

    /// Returns a bbolt file in `folder`; nil if the log turns out to be of no use. Throws if the database is damaged, or there is no room.
    mutating func apply(to database: String, isLMDB: Bool, in folder: String, workingIn work: String) throws -> TemporaryCopy? {
        let place = "\(work)/etcd-replay-\(String(Entropy.number(), radix: 16))"
        try Files.makeDirectory(place)
        defer { try? Files.removeTree(place) }
        let logBytes = try Files.list(directory).reduce(0) { $0 + Int(Files.stamp("\(directory)/\($1)")?.bytes ?? 0) }
        let engine = try copy(received ?? database, isLMDB: received.map(Engine.isStore(at:)) ?? isLMDB, to: place + "/lmdb", growingBy: logBytes)
        let backend = try Backend(engine)
        let found: FoundLog
        do {
            found = try read(for: backend)
            try found.checkBelongs(backend, .init(database: files.path, log: directory))
        } catch {
            giveUp(error is RecoveryError ? "it does not belong to the log in \(directory)" : "\(error)")
            return nil
        }
        let writer = (consume backend).makeWriter()
        var replay = try LogReplay(found, engine: engine, hashSeed: Entropy.number())
        try replay.run(takesUncommitted: files.takesUncommitted)
        let result = try TemporaryCopy(in: folder)
        var export = BoltExport(to: CopyOutput(result, folder: folder))
        while try export.step(writer) == .more {}
        conclude(applied: replay.applied, certain: replay.certain)
        return result
    }

    private func copy(_ source: String, isLMDB: Bool, to path: String, growingBy bytes: Int) throws -> Engine {
        let mapBytes = Engine.mapBytes(forFileOf: try FileDescriptor(source).size() + bytes)
        guard !isLMDB else {
            try Files.copy(source, to: path)
            return try Engine.open(path: path, mapBytes: mapBytes)
        }
        var work = try BoltImport(source, to: path, mapBytes: mapBytes, isGoMembers: received == nil)
        while try work.step() == .more {}
        return try Engine.open(imported: path, mapBytes: mapBytes)
    }

    /// As a member reads it: from the `.snap` file before the database's position, which may be the only place with the keys of the v2 API.
    private func read(for backend: borrowing Backend) throws -> FoundLog {
        let names = ((try? snapshots?.names()) ?? []).filter { $0.index <= start }
        var base = names.reversed().lazy.compactMap { try? snapshots?.load($0).get() }.first
        let after = base?.index ?? .zero
        let log = try LogSurvey(directory, from: after, needlessThrough: start)
        var entries: [Entry] = []
        try log.forEach { entry, fate in
            guard fate != .replaced, entry.index > after else { return true }
            if let last = entries.last, last.index.next != entry.index { entries.removeAll() }
            entries.append(entry)
            return true
        }
        // The entries before a restore's snapshot do not lead to its database.
        if after < start, entries.first?.index != after.next || log.snapshotIndex == start && backend.appliedTerm == Term(1) {
            let term = log.term(at: start)
            base = try RaftSnapshot(at: start, term: term == .zero ? backend.appliedTerm : term, describing: backend)
            entries.removeAll { $0.index <= start }
        }
        let terms = [base?.term ?? .zero] + entries.map(\.term)
        guard zip(terms, terms.dropFirst()).allSatisfy(<=), entries.first.map({ $0.index.previous == base?.index ?? .zero }) != false else {
            throw ToolError("the entries in \(directory) do not continue it")
        }
        return FoundLog(snapshot: base, entries: entries, state: log.state, memberID: log.member, clusterID: log.cluster)
    }

    private mutating func conclude(applied: LogIndex, certain: LogIndex) {
        let uncommitted = requests.filter { $0 > certain }
        findings = LogFindings(applied: requests.count { $0 <= applied }, uncommitted: uncommitted.count)
        var lacks: [String] = []
        if received != nil || findings.applied > 0 {
            let source = received.map { "the leader's database \($0) and " } ?? ""
            findings.note = "the database of \(files.path) is behind its log. A copy was completed with \(source)the entries up to \(applied)"
        }
        if let first = uncommitted.first {
            let count = uncommitted.count == 1 ? "1 request" : "\(uncommitted.count) requests"
            let text = "the log of \(files.path) ends with \(count) that the member did not know to be committed"
            let list = "`etcdutl log \(directory) --from \(first)` lists"
            if files.takesUncommitted {
                findings.doubt = "\(text). That end is included, although the cluster may have dropped it; \(list) it"
            } else {
                lacks.append(
                    "\(text). That end is left out, although clients may have seen it acknowledged; \(list) it, and --with-uncommitted includes it")
            }
        }
        if let loss { lacks.append("acknowledged writes may be missing from \(files.path): \(loss)") }
        findings.lack = lacks.isEmpty ? nil : lacks.joined(separator: ". Also, ")
    }
}

private final class CopyOutput: BoltOutput {
    private let copy: TemporaryCopy
    private let folder: String

    init(_ copy: TemporaryCopy, folder: String) { (self.copy, self.folder) = (copy, folder) }

    func write(_ bytes: RawSpan) throws(BackendError) {
        do throws(FileError) { try copy.file.append(bytes) } catch { throw .system(path: folder, operation: "writing", reason: error.reason) }
    }

    func end() {}
}
