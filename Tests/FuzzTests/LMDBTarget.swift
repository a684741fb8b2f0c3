import EtcdBase
import EtcdSystem

@testable import Storage

extension FuzzTarget {
    /// A member's database. The input has its bytes in parts: the number of zeros, the number of other bytes, and these.
    static let lmdb = FuzzTarget(
        name: "lmdb",
        seeds: { [(3, 10), (60, 200), (4, 5000)].map { packed(store(rows: $0, bytes: $1)) } },
        check: { (input) throws(Finding) in
            let bytes = unpacked(input)
            _ = LMDBSalvage(bytes.rawSpan, path: "").report
            guard isSound(bytes) else { return }
            // LMDB ends the process when it meets a number that is wrong.
            try withFile(bytes) { (path) throws(Finding) in
                defer { try? Files.remove(path + "-lock") }
                var isRead = false
                do throws(BackendError) { try use(path, &isRead) } catch {
                    switch error {
                    // By what its keys and values say.
                    case .corrupt where !isRead, .notOurs where !isRead, .newerFormat where !isRead: break
                    default: throw Finding("a store that was found sound cannot be used: \(error)")
                    }
                }
            }
        })

    private static func isSound(_ bytes: [UInt8]) -> Bool {
        do throws(BackendError) {
            let file = bytes.rawSpan
            let start = file._extracting(unchecked: 0, count: min(file.byteCount, 2 * LMDBFormat.pageBytes))
            var structure = try LMDBStructure(file, LMDBMeta.latest(in: start, fileBytes: file.byteCount, path: ""), path: "")
            try structure.checkLeaves(pages: 10)
            return true
        } catch { return false }
    }

    /// Reads everything, and writes in each of LMDB's ways.
    private static func use(_ path: String, _ isRead: inout Bool) throws(BackendError) {
        var backend = try Backend.open(path: path, mapBytes: 1 << 30)
        let writer = backend.makeWriter()
        var rows: [Revision] = []
        backend.scanRows { revision, _, _ in
            rows.append(revision)
            return true
        }
        for bucket in Bucket.allCases where bucket != .key { backend.scan(bucket) { _, _ in true } }
        if let fault = backend.fault { throw fault }
        isRead = true
        if let last = rows.last, last.main < .max {
            backend.append(Revision(main: last.main + 1, sub: 0), tombstone: false, [UInt8](repeating: 1, count: 9000).rawSpan)
        }
        for number in 0..<20 as Range<UInt8> { backend.put(.lease, key: [number], value: [UInt8](repeating: 2, count: 300)) }
        if let batch = backend.seal() { try writer.commit(batch) }
        try writer.write(deleting: rows.map { EngineDeletion(revision: $0, isTombstone: false) }, finished: nil)
        try writer.defragment()
    }

    private static func store(rows: Int, bytes: Int) -> [UInt8] {
        let path = scratchPath()
        defer { for name in [path, path + "-lock"] { try? Files.remove(name) } }
        do {
            do {
                var backend = try Backend.open(path: path, mapBytes: 1 << 30)
                for main in 1...rows {
                    backend.append(Revision(main: Int64(main + 1), sub: 0), tombstone: main == 2, [UInt8](repeating: 0, count: bytes).rawSpan)
                }
                backend.put(.meta, key: [1], value: [2])
                if let batch = backend.seal() { try backend.makeWriter().commit(batch) }
                // Frees pages.
                try backend.makeWriter().write(deleting: [EngineDeletion(revision: Revision(main: 2, sub: 0), isTombstone: false)], finished: nil)
            }
            return try Files.read(path).array
        } catch { fatalError("\(error)") }
    }

    private static func packed(_ file: [UInt8]) -> [UInt8] {
        var rest = file[...]
        var input: [UInt8] = []
        while !rest.isEmpty {
            let zeros = min(rest.prefix { $0 == 0 }.count, 0xFFFF)
            rest = rest.dropFirst(zeros)
            let others = rest.prefix(255).prefix { $0 != 0 }
            rest = rest.dropFirst(others.count)
            input += [UInt8(zeros & 255), UInt8(zeros >> 8), UInt8(others.count)] + others
        }
        return input
    }

    private static func unpacked(_ input: [UInt8]) -> [UInt8] {
        var rest = input[...]
        var file: [UInt8] = []
        while let low = rest.popFirst(), let high = rest.popFirst(), file.count < 4 << 20 {
            file += [UInt8](repeating: 0, count: Int(low) | Int(high) << 8)
            let others = rest.dropFirst().prefix(Int(rest.first ?? 0))
            rest = rest.dropFirst(1 + others.count)
            file += others
        }
        return file
    }
}
