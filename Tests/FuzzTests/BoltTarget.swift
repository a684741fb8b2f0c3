import EtcdBase
import EtcdSystem

@testable import Storage

extension FuzzTarget {
    /// A Go member's database. The input has the pages without the zeros at their ends, each after the number of its bytes.
    static let bolt = FuzzTarget(
        name: "bolt",
        seeds: {
            [(3, 10), (40, 300), (2, 5000)].map { rows, bytes in
                var backend = Backend.inMemory()
                for main in 1...rows {
                    backend.append(Revision(main: Int64(main + 1), sub: 0), tombstone: main == 2, [UInt8](repeating: 7, count: bytes).rawSpan)
                }
                backend.put(.meta, key: [1], value: [2])
                backend.put(.lease, key: [3], value: [UInt8](repeating: 4, count: 2000))
                return packed(export(&backend))
            }
        },
        check: { (input) throws(Finding) in
            let bytes = unpacked(input)
            try withFile(bytes) { (path) throws(Finding) in
                guard let largest = try? largestBucketBytes(path) else { return }
                try require(largest <= bytes.count, "a file of \(bytes.count) bytes has a bucket with entries of \(largest) bytes")
                guard var backend = imported(path) else { return }
                let first = export(&backend)
                try withFile(first) { (copy) throws(Finding) in
                    guard var backend = imported(copy) else { throw Finding("an exported database cannot be imported") }
                    try require(export(&backend) == first, "exported, imported and exported again, a database has another content")
                }
            }
        })

    private static func largestBucketBytes(_ path: String) throws(BoltError) -> Int {
        let reader = try BoltReader(path)
        var largest = 0
        for bucket in try reader.buckets() {
            var cursor = reader.cursor(over: bucket)
            var sum = 0
            while try cursor.next() { sum += cursor.key.byteCount + cursor.value.byteCount }
            largest = max(largest, sum)
        }
        return largest
    }

    private static func imported(_ path: String) -> Backend? {
        let disk = MemoryDisk()
        do throws(BackendError) {
            var job = try BoltImport(path, to: disk)
            while try job.step() == .more {}
            return try Backend(.memory(disk))
        } catch { return nil }
    }

    private static func export(_ backend: inout Backend) -> [UInt8] {
        let path = scratchPath()
        do throws(BackendError) {
            let writer = backend.makeWriter()
            if let batch = backend.seal() { try writer.commit(batch) }
            var export = try BoltExport(to: path)
            while try export.step(writer) == .more {}
        } catch { fatalError("\(error)") }
        defer { try? Files.remove(path) }
        do throws(FileError) { return try Files.read(path).array } catch { fatalError("\(error)") }
    }

    private static let pageBytes = BoltFormat.pageBytes

    private static func packed(_ file: [UInt8]) -> [UInt8] {
        stride(from: 0, to: file.count, by: pageBytes).flatMap { (start) -> [UInt8] in
            let page = file[start..<start + pageBytes]
            let count = (page.lastIndex { $0 != 0 } ?? start - 1) + 1 - start
            return [UInt8(count & 255), UInt8(count >> 8)] + page.prefix(count)
        }
    }

    private static func unpacked(_ input: [UInt8]) -> [UInt8] {
        var rest = input[...]
        var file: [UInt8] = []
        while let low = rest.popFirst(), let high = rest.popFirst() {
            let page = rest.prefix(min(pageBytes, Int(low) | Int(high) << 8))
            rest = rest.dropFirst(page.count)
            file += page + [UInt8](repeating: 0, count: pageBytes - page.count)
        }
        // A changed meta page has the checksum that belongs to it. Otherwise only the other one would ever count.
        for start in [0, pageBytes] where file.count >= start + pageBytes {
            let meta = start + BoltFormat.headerBytes
            let sum = BoltFormat.checksum(file.rawSpan._extracting(unchecked: meta, count: 56))
            for byte in 0..<8 { file[meta + 56 + byte] = UInt8(truncatingIfNeeded: sum >> UInt64(8 * byte)) }
        }
        return file
    }
}
