import EtcdBase
import EtcdWire
import Storage
import StoreV2
import Testing

/// Rows and texts that no store has written.
@Suite struct V2DamageTests {
    /// The store's row: index, counters and the number of slots.
    private func head(slots: UInt8, index: [UInt8] = [1]) -> [UInt8] { index + [UInt8](repeating: 0, count: 15) + [slots] }

    private func row(parent: UInt8, _ name: String) -> [UInt8] { [parent, 1, 1, 1, 0, UInt8(name.utf8.count)] + Array(name.utf8) }

    struct Damage {
        /// Each as slot, parent's slot and name.
        var rows: [(UInt8, UInt8, String)]
        var reason: String
    }

    private static let damages: [Damage] = [
        Damage(rows: [(2, 4, "a")], reason: "its directory is missing"),
        Damage(rows: [(1, 2, "a"), (2, 1, "b")], reason: "contain each other"),
        Damage(rows: [(1, 1, "a")], reason: "contain each other"),
        Damage(rows: [(1, 0, "a"), (2, 0, "a")], reason: "another row has its path"),
        Damage(rows: [(1, 0, "a/b")], reason: "cannot be read"),
        Damage(rows: [(99, 0, "a")], reason: "cannot be read"),
    ]

    @Test func `rows that are no tree are damage`() throws {
        for damage in Self.damages {
            var backend = Backend.inMemory()
            backend.put(.v2, key: Array("s".utf8), value: head(slots: 10))
            for (slot, parent, name) in damage.rows { backend.put(.v2, key: [0x6E, 0, 0, 0, slot], value: row(parent: parent, name)) }
            do throws(DamagedRow) {
                _ = try V2Store(from: backend)
                Issue.record("it was read: \(damage)")
            } catch { #expect(error.reason.contains(damage.reason)) }
        }
    }

    @Test func `a row without the number of slots is of an earlier build, and is read`() throws {
        var backend = Backend.inMemory()
        backend.put(.v2, key: Array("s".utf8), value: head(slots: 0).dropLast())
        backend.put(.v2, key: [0x6E, 0, 0, 0, 1], value: row(parent: 0, "a"))
        #expect(try V2Store(from: backend).exists(V2Path("/a")))
    }

    @Test func `an index that leaves no room to count on is damage`() {
        var backend = Backend.inMemory()
        backend.put(.v2, key: Array("s".utf8), value: head(slots: 1, index: [UInt8](repeating: 0xFF, count: 9) + [1]))
        #expect(throws: DamagedRow.self) { _ = try V2Store(from: backend) }
    }

    private func store(_ children: String, rest: String = "") throws -> V2Store {
        try V2Store(snapshot: Array("{\"Root\":{\"Children\":{\"1\":{\"Children\":{\(children)}}}}\(rest)}".utf8).rawSpan)
    }

    @Test func `of names that have become the same the last one counts, and what has no name is left out`() throws {
        var store = try store(#""x":{"Children":{"y":{"Value":"1","Children":null}}},"x":{"Value":"2","Children":null},"":{"Children":{}}"#)
        #expect(try store.listing("/", recursive: true).contains(#""nodes":[{"key":"/x","value":"2"}]"#))
        var backend = Backend.inMemory()
        store.beginStoring()
        store.storeChanges(in: &backend)
        #expect(try V2Store(from: backend).snapshot() == store.snapshot())
    }

    @Test func `the largest numbers of a text do not end the member`() throws {
        var store = try store("", rest: #","CurrentIndex":18446744073709551615,"Stats":{"setsSuccess":18446744073709551615}"#)
        #expect(try store.put("/1/a", "x").index == 1 << 62 + 1)
    }

    @Test func `a text of a hundred thousand brackets is refused`() {
        let deep = String(repeating: "[", count: 100_000)
        #expect(throws: JSONError.self) { _ = try store("", rest: ",\"Other\":\(deep)") }
    }

    private static let times: [(String, Int64?)] = [
        ("0001-01-01T00:00:00Z", nil), ("1969-12-31T23:59:59Z", 1), ("1970-01-01T00:00:00Z", 1), ("2400-01-01T00:00:00Z", Int64.max),
    ]

    @Test func `a time of expiry before 1970 is one`() throws {
        for (text, time) in Self.times {
            let store = try store(#""a":{"ExpireTime":"\#(text)","Value":"","Children":null}"#)
            #expect(store.nextExpiration == time, "\(text)")
        }
    }

    @Test func `writing a snapshot ends at the bound, however long the paths are`() throws {
        var store = V2Store()
        try store.put("/1/" + String(repeating: "a/", count: 200), "x")
        var out = ByteBuffer()
        #expect(!store.writeSnapshot(bytesMax: 10_000, into: &out) && out.count < 20_000)
    }
}
