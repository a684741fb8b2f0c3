import EtcdBase
import CEtcdSystem
import MVCC
import Storage
import EtcdWire

// What a large store costs. Keys have 32 bytes and values 256.
//
//     store-bench load 10000000 PATH       writes that store
//     store-bench restart PATH             how long a member needs to load it, and how much memory
//     store-bench snapshot PATH            a snapshot file, and a store made from it, beside a copy of that file; each is synced
//     store-bench compaction 10000000      the longest turn of the replica's thread while so many revisions are dropped

/// Runs the command if it is one of these.
@MainActor func measureScale(_ arguments: [String]) throws -> Bool {
    switch (arguments.first, arguments.dropFirst().first.map { ($0, Int($0) ?? 0) }) {
    case ("load", (_, let count)?) where arguments.count == 3: try load(count, arguments[2])
    case ("restart", (let path, _)?): try restart(path)
    case ("snapshot", (let path, _)?): try snapshot(path)
    case ("compaction", (_, let count)?): try compaction(count)
    default: return false
    }
    return true
}

private let keyByteCount = 32
private let valueByteCount = 256
private let mapBytes = 64 << 30

/// In seconds, whether the processor was busy or not.
private func wallClock() -> Double {
    var time = timespec()
    unsafe clock_gettime(CLOCK_MONOTONIC, &time)
    return Double(time.tv_sec) + Double(time.tv_nsec) / 1e9
}

/// To tenths, or to as small parts as `parts` says.
private func rounded(_ value: Double, _ parts: Double = 10) -> Double { (value * parts).rounded() / parts }

private struct Puts: ~Copyable {
    private var changes = ChangeSet()
    private var out = ByteBuffer()

    /// Puts the key with this number, which has its place anywhere among the others.
    mutating func put(_ number: Int, valueBytes: Int, in store: inout Store) throws {
        var random = RandomSource(seed: UInt64(number))
        var message = ByteBuffer(capacity: valueBytes + 64)
        message.append(0x0A)
        message.append(UInt8(keyByteCount))
        message.append("/bench/keys/")
        for _ in 0..<2 {
            var digits = random.next()
            for _ in 0..<10 {
                let digit = UInt8(digits & 15)
                message.append(digit < 10 ? 48 + digit : 87 + digit)
                digits >>= 4
            }
        }
        message.append(0x12)
        message.append(varint: UInt64(valueBytes))
        message.append(zeros: valueBytes)
        let request = Bytes(message.freeze())
        try store.put(
            Etcdserverpb.PutRequest.View(decoding: request.span), in: request.span, stamp: nil, leaseExists: { _ in false },
            changes: &changes, into: &out)
        changes.removeAll()
        out.removeAll()
    }
}

private func load(_ count: Int, _ path: String) throws {
    var store = try Store(backend: Backend.open(path: path, mapBytes: mapBytes))
    let writer = store.backend.makeWriter()
    var puts = Puts()
    let start = wallClock()
    for number in 1...count {
        try puts.put(number, valueBytes: valueByteCount, in: &store)
        guard number % 50_000 == 0 || number == count, let batch = store.backend.seal() else { continue }
        try writer.commit(batch)
        store.backend.committed(batch.id)
    }
    try writer.sync()
    print("load: \(count) keys, \(store.backend.sizeBytes >> 20) MiB, \(rounded(wallClock() - start)) s")
}

private func restart(_ path: String) throws {
    let memory = allocated()
    let start = wallClock()
    let backend = try Backend(Engine.open(path: path, mapBytes: mapBytes, receiver: IndexLoader()))
    let opened = wallClock()
    let store = try Store(backend: backend)
    let end = wallClock()
    if let fault = store.backend.fault { throw fault }
    let count = Double(store.keyCount)
    var usage = rusage()
    unsafe getrusage(RUSAGE_SELF.rawValue, &usage)
    print("restart: \(store.keyCount) keys, \(rounded(end - start, 100)) s, \(rounded(opened - start, 100)) s of that to read the file")
    print("  \(rounded((end - start) / count * 1e9, 1)) ns for each key")
    let bytes = Double(allocated() - memory) / count - Double(keyByteCount)
    print("  \(rounded(bytes)) B for each key beyond its own, \(usage.ru_maxrss >> 10) MiB at most in all")
}

private func snapshot(_ path: String) throws {
    let writer = BackendWriter(try Engine.open(reading: path))
    let (file, copy, restored) = (path + ".snapshot", path + ".copy", path + ".restored")
    defer { for name in [file, copy, restored] { unsafe unlink(name) } }
    var start = wallClock()
    func report(_ name: String, _ bytes: Int64) {
        print("\(name): \(rounded(wallClock() - start, 100)) s, \(rounded(Double(bytes) / 1e6 / (wallClock() - start), 1)) MB/s")
        start = wallClock()
    }
    var export = try BoltExport(to: file)
    while try export.step(writer) == .more {}
    report("snapshot written", export.byteCount)
    syncFile(file)
    report("  and its sync", export.byteCount)
    copyAndSync(file, to: copy)
    report("copied and synced", export.byteCount)
    // The copy must not take memory from what follows, nor the disk while its blocks are freed.
    unsafe unlink(copy)
    sync()
    start = wallClock()
    var work = try BoltImport(file, to: restored, mapBytes: mapBytes)
    while try work.step() == .more {}
    report("store made from it and synced", export.byteCount)
}

private func syncFile(_ path: String) {
    let file = unsafe csystem_open_for_reading(path)
    precondition(fsync(file) == 0)
    close(file)
}

private func copyAndSync(_ path: String, to copy: String) {
    let (from, to) = unsafe (csystem_open_for_reading(path), csystem_open_or_create(copy))
    var buffer = [UInt8](repeating: 0, count: 1 << 20)
    unsafe buffer.withUnsafeMutableBytes { bytes in
        while case let count = unsafe read(from, bytes.baseAddress, bytes.count), count > 0 {
            precondition(unsafe write(to, bytes.baseAddress, count) == count)
        }
    }
    precondition(fsync(to) == 0)
    close(from)
    close(to)
}

private func compaction(_ count: Int) throws {
    try compaction("\(count) keys, each put twice", keys: count, puts: 2 * count, to: { $0 })
    try compaction("one key, put \(count) times", keys: 1, puts: count, to: { $0 })
    try compaction("\(count) keys that are newer than the compacted revision", keys: count, puts: count, to: { _ in 1 })
}

/// `revision`: to which the store is compacted, from its present one.
private func compaction(_ name: String, keys: Int, puts count: Int, to revision: (Int64) -> Int64) throws {
    var store = try Store(backend: Backend.inMemory())
    var puts = Puts()
    for number in 0..<count { try puts.put(number % keys, valueBytes: 0, in: &store) }
    let start = wallClock()
    var longest = 0.0
    var turns = 0
    var dropped = 0
    try store.compact(to: revision(store.currentRevision))
    while store.needsCompactionTurn {
        let begun = wallClock()
        if let job = store.advanceCompaction(budget: 5000) {
            dropped = job.dropped.count
            store.compacted(job.revision, hash: nil)
        }
        longest = max(longest, wallClock() - begun)
        turns += 1
    }
    print("compaction, \(name): \(dropped) revisions dropped in \(rounded(wallClock() - start, 100)) s and \(turns) turns")
    print("  the longest turn took \(rounded(longest * 1000)) ms")
}
