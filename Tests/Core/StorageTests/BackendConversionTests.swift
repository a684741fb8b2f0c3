import CLMDB
import EtcdBase
import Testing

@testable import Storage

/// Stores of the first format, whose values had no checksums.
@Suite struct BackendConversionTests {
    private static let long = String(repeating: "k", count: 600)

    /// Makes a store of the first format. Returns its rows and the contents of a bucket.
    private func prepare(_ fixture: BackendFixture) throws -> (rows: [String], users: [String]) {
        let found: (rows: [String], users: [String])
        do {
            var backend = try fixture.open()
            for main in 2...3000 as ClosedRange<Int64> {
                backend.append(main: main, tombstone: main % 50 == 0, String(repeating: "v", count: main % 700 == 0 ? 20_000 : Int(main % 90)))
            }
            for key in ["a", "b", Self.long, Self.long + "x"] { backend.put(.authUsers, key, "value of \(key.count)") }
            backend.setAppliedIndex(LogIndex(70), term: Term(3))
            let batch = try backend.mustSeal()
            try backend.makeWriter().commit(batch)
            backend.committed(batch.id)
            found = (backend.allRows(), backend.contents(.authUsers))
        }
        try Self.removeSums(fixture.path)
        return found
    }

    private static func removeSums(_ path: String) throws {
        var environment: OpaquePointer?
        unsafe mdb_env_create(&environment)
        unsafe mdb_env_set_maxdbs(environment, 20)
        unsafe mdb_env_set_mapsize(environment, 1 << 30)
        defer { unsafe mdb_env_close(environment) }
        try #require(unsafe mdb_env_open(environment, path, UInt32(MDB_NOSUBDIR), 0o600) == 0)
        var transaction: OpaquePointer?
        try #require(unsafe mdb_txn_begin(environment, nil, 0, &transaction) == 0)
        for bucket in Bucket.allCases {
            var database: MDB_dbi = 0
            var cursor: OpaquePointer?
            try #require(unsafe mdb_dbi_open(transaction, bucket.name, 0, &database) == 0)
            try #require(unsafe mdb_cursor_open(transaction, database, &cursor) == 0)
            var (key, value) = unsafe (MDB_val(), MDB_val())
            while unsafe mdb_cursor_get(cursor, &key, &value, MDB_NEXT) == 0 {
                let withoutSum = unsafe Array(UnsafeRawBufferPointer(start: value.mv_data, count: value.mv_size).dropLast(4))
                let code = unsafe put(withoutSum, under: Array(UnsafeRawBufferPointer(start: key.mv_data, count: key.mv_size))) {
                    unsafe mdb_cursor_put(cursor, &$0, &$1, UInt32(MDB_CURRENT))
                }
                try #require(code == 0)
            }
        }
        var main: MDB_dbi = 0
        try #require(unsafe mdb_dbi_open(transaction, nil, 0, &main) == 0)
        let code = unsafe put(Array("1".utf8), under: Array("etcd store format".utf8)) { unsafe mdb_put(transaction, main, &$0, &$1, 0) }
        try #require(code == 0)
        try #require(unsafe mdb_txn_commit(transaction) == 0)
    }

    private static func put(_ value: [UInt8], under key: [UInt8], _ body: (inout MDB_val, inout MDB_val) -> Int32) -> Int32 {
        var (key, value) = (key, value)
        return unsafe key.withUnsafeMutableBytes { key in
            unsafe value.withUnsafeMutableBytes { value in
                var keyValue = unsafe MDB_val(mv_size: key.count, mv_data: key.baseAddress)
                var dataValue = unsafe MDB_val(mv_size: value.count, mv_data: value.baseAddress)
                return unsafe body(&keyValue, &dataValue)
            }
        }
    }

    @Test func `a store without checksums gets them when it is opened`() throws {
        let fixture = try BackendFixture(.lmdb)
        let (rows, users) = try prepare(fixture)
        // An earlier conversion was interrupted.
        let leftover = fixture.directory.path + "/tmp-lmdb"
        writeFile(leftover, Array(readFile(fixture.path).prefix(20_000)))
        for reports in [[0], []] {
            var percents: [Int] = []
            var backend = try Backend(Engine.open(path: fixture.path, mapBytes: 1 << 30, converting: { percents.append($0) }))
            #expect(percents == reports)
            expectEqual(backend.allRows(), rows)
            expectEqual(backend.contents(.authUsers), users)
            expectEqual(backend.appliedIndex, LogIndex(70))
            expectEqual(backend.fault, nil)
            if !reports.isEmpty {
                // It goes on in the new file.
                backend.put(.members, "m", "1")
                try backend.makeWriter().commit(try backend.mustSeal())
            } else {
                expectEqual(backend.text(.members, "m"), "1")
            }
        }
        #expect(readFile(leftover).isEmpty)
    }

    @Test func `a conversion for which the disk has no space is refused with the bytes that it needs`() throws {
        let fixture = try BackendFixture(.lmdb)
        try LMDBEnvironment.checkSpace(for: 1, beside: fixture.directory.path)
        let refusal = #expect(throws: BackendError.self) { try LMDBEnvironment.checkSpace(for: 1 << 60, beside: fixture.directory.path) }
        #expect(refusal?.description.contains("the new file needs \(1 << 60) bytes") == true)
        #expect(refusal?.damage == nil)
    }

    @Test func `a tool that only reads leaves a store without checksums as it is`() throws {
        let fixture = try BackendFixture(.lmdb)
        let (rows, users) = try prepare(fixture)
        let before = readFile(fixture.path)
        let backend = try Backend(Engine.open(reading: fixture.path))
        expectEqual(backend.allRows(), rows)
        expectEqual(backend.contents(.authUsers), users)
        #expect(readFile(fixture.path) == before)
    }
}
