import CEtcdSystem
import EtcdBase

/// The LMDB file before LMDB opens it: our lock on it, and the check of its content.
struct LMDBFile: ~Copyable {
    let path: String
    private var descriptor: Int32
    let byteCount: Int

    /// Opens or creates the file and locks it against other processes.
    init(_ path: String) throws(BackendError) {
        let descriptor = unsafe csystem_open_or_create(path)
        guard descriptor >= 0 else { throw Self.failure(path, "opening") }
        var status = stat()
        guard flock(descriptor, LOCK_EX | LOCK_NB) == 0 else {
            let isLocked = csystem_errno() == EWOULDBLOCK
            let error = Self.failure(path, "locking")
            close(descriptor)
            throw isLocked ? .locked(path: path) : error
        }
        guard unsafe fstat(descriptor, &status) == 0 else {
            let error = Self.failure(path, "reading the size")
            Self.unlockAndClose(descriptor)
            throw error
        }
        self.path = path
        self.descriptor = descriptor
        byteCount = Int(status.st_size)
    }

    /// Opens an existing file without our lock, to read what another process may be writing.
    init(reading path: String) throws(BackendError) {
        let descriptor = unsafe csystem_open_for_reading(path)
        guard descriptor >= 0 else { throw Self.failure(path, "opening") }
        self.descriptor = descriptor
        self.path = path
        byteCount = Int(lseek(descriptor, 0, SEEK_END))
    }

    deinit {
        if descriptor >= 0 { Self.unlockAndClose(descriptor) }
    }

    /// A child process holds a copy of every descriptor until it executes its program, and closing this one would leave the lock
    /// with the copy.
    static func unlockAndClose(_ descriptor: Int32, by closer: FileCloser = closeFile) {
        _ = flock(descriptor, LOCK_UN)
        closer(descriptor)
    }

    /// Transfers the descriptor, and with it the lock, to the caller.
    mutating func take() -> Int32 {
        defer { descriptor = -1 }
        return descriptor
    }

    /// Makes an empty store of an empty file. LMDB would take the size of the pages from the kernel, which can have larger ones. In a file that
    /// is a store already, LMDB keeps the size.
    func writeEmptyStore() throws(BackendError) {
        for page in 0...1 as ClosedRange<UInt64> {
            let words = LMDBMeta.words(page: page)
            let written = unsafe words.withUnsafeBytes { unsafe pwrite(descriptor, $0.baseAddress, $0.count, Int(page) * $0.count) }
            guard written == LMDBFormat.pageBytes else { throw Self.failure(path, "writing") }
        }
    }

    /// The first two pages, or all of a shorter file.
    private func start() throws(BackendError) -> [UInt8] {
        var pages = [UInt8](repeating: 0, count: 2 * LMDBFormat.pageBytes)
        let read = unsafe pages.withUnsafeMutableBytes { unsafe pread(descriptor, $0.baseAddress, $0.count, 0) }
        guard read >= 0 else { throw Self.failure(path, "reading") }
        return Array(pages[..<read])
    }

    /// LMDB has made the file itself, on a kernel with larger pages. Both meta pages have to say so: damage does not do that.
    var hasLargerPages: Bool {
        func pageBytes(ofMetaAt offset: Int) -> Int? {
            var page = [UInt8](repeating: 0, count: LMDBFormat.pageBytes)
            guard unsafe pread(descriptor, &page, LMDBFormat.pageBytes, offset) == LMDBFormat.pageBytes else { return nil }
            let meta = LMDBMeta(page.rawSpan, page: 0)
            return meta.magic == LMDBMeta.magic ? Int(meta.pageBytes) : nil
        }
        guard let size = pageBytes(ofMetaAt: 0), [8 << 10, 16 << 10, 32 << 10].contains(size) else { return false }
        return pageBytes(ofMetaAt: size) == size
    }

    /// The state of the store that LMDB will use.
    func latestMeta() throws(BackendError) -> LMDBMeta {
        let start = try start()
        return try .latest(in: start.rawSpan, fileBytes: byteCount, path: path)
    }

    /// The state after `transaction`. Nil: there are later ones, and it has been overwritten.
    func meta(after transaction: UInt64) throws(BackendError) -> LMDBMeta? {
        let start = try start()
        let meta = try LMDBMeta.both(in: start.rawSpan, fileBytes: byteCount, path: path)[Int(transaction & 1)]
        return meta.transaction == transaction ? meta : nil
    }

    /// What a check has learnt about the long rows.
    struct Findings {
        var rowPages = RowPages()
        var hasUnverifiedRows = false
        var rowOverheadBytes: Int = 0
    }

    /// Checks all that LMDB relies on, so that it neither ends the process nor writes over pages that are in use. `meta`: a state that nothing
    /// changes meanwhile. Costs about 60 ns of processor time for each row, and what is long in a value is read only for a `receiver`
    /// (`Tests/Benchmark/StoreBench`). Long rows of more than `verifiedBytesMax` in all are read only after a `DamageMark`.
    @discardableResult
    func checkStructure(
        _ meta: LMDBMeta, receiver: (any RowReceiver)? = nil, directBytesMin: Int = LMDBMap.directBytesMin,
        verifiedBytesMax: Int = DamageMark.verifiedBytesMax
    ) throws(BackendError) -> Findings {
        let isMarked = DamageMark.isSet(descriptor)
        var (findings, isIntact) = (Findings(), false)
        // After direct I/O is switched off.
        defer { if isMarked, isIntact { DamageMark.clear(descriptor) } }
        // In a store that another process writes, the latest pages are behind the end that it had when it was opened.
        let byteCount = Int(lseek(descriptor, 0, SEEK_END))
        guard let map = unsafe csystem_map_for_reading(descriptor, byteCount) else { throw Self.failure(path, "mapping") }
        defer { unsafe munmap(map, byteCount) }
        unsafe madvise(map, byteCount, MADV_SEQUENTIAL)
        let mapped = unsafe MappedFile(map, byteCount: byteCount, line: nil)
        defer { mapped?.end() }
        func unreadable() -> BackendError? {
            mapped?.unreadable.map { .corrupt(path: path, reason: "page \($0 / LMDBFormat.pageBytes) cannot be read from the disk") }
        }
        // A file system that cannot do this reads through its cache.
        csystem_set_direct(descriptor, 1)
        defer { csystem_set_direct(descriptor, 0) }
        let cached = unsafe csystem_open_for_reading(path)
        defer { if cached >= 0 { close(cached) } }
        // A look into the cache must not make the system read ahead.
        posix_fadvise(cached, 0, 0, POSIX_FADV_RANDOM)
        do throws(BackendError) {
            let pages = unsafe LMDBMap(map, descriptor: descriptor, cached: cached, directBytesMin: directBytesMin)
            var structure = try LMDBStructure(
                unsafe RawSpan(_unsafeStart: map, byteCount: byteCount), meta, path: path, of: pages, receiver: receiver)
            let isLarge = structure.statedRowPages > verifiedBytesMax / LMDBFormat.pageBytes
            structure.longRowReading = !isLarge ? .inOrder : isMarked ? .oneByOne : .never
            let free = try structure.checkLeaves(pages: 1 << 10)
            findings = Findings(rowPages: RowPages(free, after: meta.transaction), hasUnverifiedRows: structure.longRowReading == .never)
            findings.rowOverheadBytes = structure.rowOverheadBytes
            isIntact = structure.hasHandedOverAll && unreadable() == nil
        } catch { throw unreadable() ?? error }
        if let error = unreadable() { throw error }
        return findings
    }

    /// Writes all that is intact into the file of a snapshot.
    func salvage(to output: String, with checkpoints: [String]) throws(BackendError) -> SalvageReport {
        guard byteCount > 0 else { throw .corrupt(path: path, reason: "it is empty") }
        guard let map = unsafe csystem_map_for_reading(descriptor, byteCount) else { throw Self.failure(path, "mapping") }
        defer { unsafe munmap(map, byteCount) }
        let mapped = unsafe MappedFile(map, byteCount: byteCount, line: nil)
        defer { mapped?.end() }
        var salvage = LMDBSalvage(unsafe RawSpan(_unsafeStart: map, byteCount: byteCount), path: path)
        for checkpoint in checkpoints { try? salvage.repair(from: checkpoint) }
        var report = try salvage.write(to: output)
        report.unreadableFrom = mapped?.unreadable
        return report
    }

    /// Makes the file's name durable.
    static func syncDirectory(of path: String) throws(BackendError) {
        let directory = path.lastIndex(of: "/").map { String(path[...$0]) } ?? "."
        let descriptor = unsafe csystem_open_for_reading(directory)
        guard descriptor >= 0 else { throw failure(directory, "opening") }
        defer { close(descriptor) }
        guard fsync(descriptor) == 0 else { throw failure(directory, "syncing") }
    }

    static func failure(_ path: String, _ operation: String) -> BackendError {
        .system(path: path, operation: operation, reason: FileAccess.write.reason(code: csystem_errno(), path: path))
    }
}
