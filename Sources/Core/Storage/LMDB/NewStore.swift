import EtcdBase
import Glibc

/// The store that an import makes: first all rows, then what is in the other buckets. It gets its name when it is complete and durable, and is
/// removed otherwise.
///
/// One thread at a time uses it.
final class NewStore {
    /// Of a bucket other than `key`.
    typealias Row = (bucket: Bucket, key: ByteRange, value: ByteRange)

    private let path: String
    private let temporary: String
    /// Needed only after the rows.
    var mapBytes: Int
    /// Nil when all rows are there.
    private var rows: LMDBRowWriter?
    private var rowBytes = 0
    private let pace: WritingPace
    private let closer: FileCloser
    private let early: EarlySync
    private var environment: LMDBEnvironment?

    init(_ path: String, mapBytes: Int, _ pace: WritingPace, closingBy closer: @escaping FileCloser, omitsLongRows: Bool = false) throws(BackendError)
    {
        self.path = path
        self.mapBytes = mapBytes
        self.pace = pace
        self.closer = closer
        temporary = path + ".importing"
        LMDBEnvironment.remove(temporary)
        rows = try LMDBRowWriter(temporary, pace)
        early = EarlySync(temporary)
        rows?.omitsLongRows = omitsLongRows
    }

    deinit {
        rows = nil
        environment = nil
        LMDBEnvironment.remove(temporary, closingBy: closer)
    }

    /// Requires a revision above all earlier ones.
    func append(_ revision: Revision, tombstone: Bool, _ row: RawSpan) throws(BackendError) {
        try rows?.append(revision, tombstone: tombstone, row)
        rowBytes += row.byteCount
        if pace != .steady { early.reached(rowBytes) }
    }

    /// Requires that all rows of bucket `key` are there.
    func commit(_ entries: [Row], _ bytes: RawSpan) throws(BackendError) {
        let environment = try open()
        var writer = try LMDBWriter(environment)
        for (bucket, key, value) in entries { try writer.put(bucket, ascending: bytes.subscripted(key), value: bytes.subscripted(value)) }
        try writer.commit()
        environment.startWriting()
    }

    /// Makes the store durable under its own name.
    func complete() throws(BackendError) {
        let environment = try open()
        let code = early.end()
        if code != 0 { throw .system(path: temporary, operation: "syncing", reason: unsafe String(cString: strerror(code))) }
        try environment.sync()
        guard unsafe rename(temporary, path) == 0 else { throw LMDBFile.failure(path, "renaming") }
        try LMDBFile.syncDirectory(of: path)
        // Its lock would keep the store from being opened.
        self.environment = nil
    }

    private func open() throws(BackendError) -> LMDBEnvironment {
        if let environment { return environment }
        try rows.take()?.finish()
        // A member checks the store before it uses it.
        let environment = try LMDBEnvironment(path: temporary, mapBytes: mapBytes, besideBolt: true, isChecked: true)
        environment.setSyncing(false)
        self.environment = environment
        return environment
    }
}
