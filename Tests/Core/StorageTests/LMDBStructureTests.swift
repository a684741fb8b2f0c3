import EtcdBase
import Glibc
import Testing

@testable import Storage

/// A sound store that is refused costs a member its data. So whatever LMDB writes must pass the check.
@Suite struct LMDBStructureTests {
    private let directory = TemporaryDirectory()

    private func check(_ path: String) throws(BackendError) {
        let bytes = readFile(path)
        let meta = try LMDBMeta.latest(in: bytes.rawSpan, fileBytes: bytes.count, path: path)
        var structure = try LMDBStructure(bytes.rawSpan, meta, path: path)
        try structure.checkLeaves(pages: 2)
    }

    /// Changes in random places: pages are split, merged and used again, and values grow over a page and shrink. `keys`: how many there may be.
    private func change(_ writer: inout LMDBWriter, keys: UInt32, _ random: inout RandomSource) throws(BackendError) {
        let isDeleting = Bool.random(using: &random)
        for _ in 0..<Int.random(in: 1...300, using: &random) {
            let bucket = [Bucket.lease, .v2, .authUsers][Int.random(in: 0..<3, using: &random)]
            let number = UInt32.random(in: 0..<keys, using: &random)
            // The same number always has the same length: few keys, most of them short.
            let key = Array("\(number)/".utf8) + [UInt8](repeating: 7, count: Int(number % 7 == 0 ? number % 480 : number % 30))
            if Int.random(in: 0..<10, using: &random) < (isDeleting ? 8 : 2) {
                try writer.delete(bucket, key: key)
            } else {
                // Some around the longest value that a node has room for, and around the ends of pages.
                let kind = Int.random(in: 0..<40, using: &random)
                let bytes = [Int.random(in: 1900..<2100, using: &random), 4080, 4081, 12_272, 30_000]
                let count = kind < bytes.count ? bytes[kind] : Int.random(in: 0..<100, using: &random)
                try writer.put(bucket, key: key, value: [UInt8](repeating: 1, count: count))
            }
        }
    }

    private func run(seed: UInt64) throws {
        let path = directory.path + "/\(seed)"
        var random = RandomSource(seed: seed)
        var environment = try LMDBEnvironment(path: path, mapBytes: 1 << 30, closingBy: closeFile)
        let keys: UInt32 = [100, 1000, 20_000][Int(seed % 3)]
        var next: Int64 = 1
        var rows: [Int64] = []
        // Keeps old pages from being used again, for some commits.
        var reader: LMDBReader?
        for round in 0..<40 {
            var writer = try LMDBWriter(environment)
            try change(&writer, keys: keys, &random)
            for _ in 0..<Int.random(in: 0..<200, using: &random) {
                next += Int64.random(in: 1...3, using: &random)
                rows.append(next)
                let row = [UInt8](repeating: 2, count: Int.random(in: 0..<400, using: &random))
                try writer.append(Revision(main: next, sub: 0), tombstone: false, row.rawSpan)
            }
            if round % 5 == 4 {
                let (dropped, kept) = (rows.filter { $0 % 4 != 0 }, rows.filter { $0 % 4 == 0 })
                for main in dropped { try writer.delete(Revision(main: main, sub: 0), tombstone: false) }
                rows = kept
            }
            try writer.commit()
            do throws(BackendError) { try check(path) } catch {
                Issue.record("seed \(seed), commit \(round): \(error)")
                return
            }
            switch Int.random(in: 0..<8, using: &random) {
            case 0: reader = try LMDBReader(environment, noting: BackendDamage())
            case 1, 2: reader = nil
            case 3 where round % 4 == 0:
                reader = nil
                environment = try environment.defragmented()
                try check(path)
            default: break
            }
        }
        _ = reader.take()
        for name in [path, path + "-lock"] { unsafe _ = unlink(name) }
    }

    @Test func `whatever LMDB writes passes the check`() throws {
        let first = unsafe getenv("SEED").flatMap { unsafe UInt64(String(cString: $0)) } ?? 1
        let count = unsafe getenv("STORES").flatMap { unsafe UInt64(String(cString: $0)) } ?? 3
        for seed in first..<first + count { try run(seed: seed) }
    }

    @Test func `a long value that leaves in both halves of the file refer to is found`() throws {
        let path = directory.path + "/halves"
        var environment: LMDBEnvironment? = try LMDBEnvironment(path: path, mapBytes: 1 << 30, closingBy: closeFile)
        if let environment {
            var writer = try LMDBWriter(environment)
            for number in 1000..<2000 {
                try writer.put(.v2, key: Array("\(number)".utf8), value: [UInt8](repeating: 1, count: number % 400 == 100 ? 30_000 : 100))
            }
            try writer.commit()
        }
        environment = nil
        try check(path)
        var bytes = readFile(path)
        /// Where the node of this key has the number of its value's page.
        func place(of key: String) -> Int {
            // The kind of the data and the length of the key come before the key.
            let node: [UInt8] = [1, 0, 4, 0] + Array(key.utf8)
            var start = 0
            while start + 16 < bytes.count, Array(bytes[start..<start + 8]) != node { start += 2 }
            return start + 8
        }
        let (first, second) = (place(of: "1300"), place(of: "1700"))
        #expect(first < bytes.count / 2 && second > bytes.count / 2)
        for offset in 0..<8 { bytes[second + offset] = bytes[first + offset] }
        let page = bytes.rawSpan.loadLittleEndian64(at: first)
        let meta = try LMDBMeta.latest(in: bytes.rawSpan, fileBytes: bytes.count, path: path)
        var structure = try LMDBStructure(bytes.rawSpan, meta, path: path)
        do throws(BackendError) {
            try structure.checkLeaves(pages: 2)
            Issue.record("the damage was not found")
        } catch { #expect(error == .corrupt(path: path, reason: "page \(page) is referred to twice")) }
    }
}
