import EtcdBase
import EtcdWire
import Storage
import StoreV2
import Testing

@Suite struct V2RecoveryTests {
    @Test func `a snapshot has the form of etcd`() throws {
        var store = V2Store()
        try store.put("/1/a", "b", expiration: testTime)
        let text = store.snapshot()
        let beginning: String =
            #"{"Root":{"Path":"/","CreatedIndex":0,"ModifiedIndex":0,"ExpireTime":"0001-01-01T00:00:00Z","Value":"","Children":{"#
            + #""0":{"Path":"/0","CreatedIndex":0,"ModifiedIndex":0,"ExpireTime":"0001-01-01T00:00:00Z","Value":"","Children":{}},"#
            + #""1":{"Path":"/1","CreatedIndex":0,"ModifiedIndex":0,"ExpireTime":"0001-01-01T00:00:00Z","Value":"","Children":{"#
            + #""a":{"Path":"/1/a","CreatedIndex":1,"ModifiedIndex":1,"ExpireTime":"2023-11-14T22:13:20Z","Value":"b","Children":null}}}}},"#
            + #""WatcherHub":{"EventHistory":{"Queue":{"Events":[{"action":"set","node":{"key":"/1/a","value":"b","#
        #expect(text.hasPrefix(beginning))
        #expect(
            text.contains(
                #"null],"Size":1,"Front":0,"Back":1,"Capacity":1000},"StartIndex":1,"LastIndex":1}},"CurrentIndex":1,"Stats":{"getsSuccess":0,"#))
        #expect(text.hasSuffix(#""expireCount":0,"watchers":0},"CurrentVersion":2}"#))
    }

    @Test func `a snapshot without the keys of clients keeps the index and the members`() throws {
        var store = V2Store()
        try store.put("/1/a", "secret")
        try store.put("/0/version", "3.5.0")
        var out = ByteBuffer()
        store.writeSnapshot(withKeys: false, into: &out)
        #expect(!String(decoding: out.span.array, as: UTF8.self).contains("secret"))
        let back = try V2Store(snapshot: out.span)
        #expect(back.index == 2 && back.files(below: "/0").count == 1 && !back.hasClientData)
    }

    @Test func `a Go member's local time is understood`() throws {
        let text = """
            {"Root":{"Path":"/","CreatedIndex":0,"ModifiedIndex":0,"ExpireTime":"0001-01-01T00:00:00Z","Value":"","Children":{"1":{"Path":"/1",
            "Children":{"a":{"Path":"/1/a","CreatedIndex":7,"ModifiedIndex":8,"ExpireTime":"2023-11-14T23:13:20.5+01:00","Value":"b",
            "Children":null}}}}},"WatcherHub":{"EventHistory":{"Queue":{"Events":[],"Size":0}}},"CurrentIndex":9,"Stats":{"getsSuccess":3}}
            """
        let store = try V2Store(snapshot: Array(text.utf8).rawSpan)
        #expect(store.index == 9 && store.nextExpiration == testTime + oneSecond / 2 && store.hasClientData)
    }

    @Test func `a damaged row is named`() throws {
        var backend = Backend.inMemory()
        backend.put(.v2, key: Array("n1234".utf8), value: [1, 2])
        #expect(throws: DamagedRow.self) { _ = try V2Store(from: backend) }
    }

    @Test(arguments: 0..<8) func `random operations do what a simple model says, and rows and snapshots restore the same store`(
        number: UInt64
    ) throws {
        let seed = number + 1
        var random = RandomSource(seed: seed)
        var model = NaiveStore()
        var store = V2Store()
        var backend = Backend.inMemory()
        if number % 2 == 0 { store.beginStoring() }
        for step in 0..<800 {
            let operation = NaiveStore.Operation(&random, step: step)
            let expected = model.apply(operation)
            let found = operation.apply(to: &store)
            #expect(found == expected, "seed \(seed), step \(step): \(operation)")
            if step == 400 { store.beginStoring() }
            store.storeChanges(in: &backend)
            guard found == expected else { return }
            if step % 100 == 99 { #expect(try model.matches(&store), "seed \(seed), step \(step)") }
        }
        // Reads are counted, and the counters are written with the next change.
        store.storeChanges(in: &backend)
        let live = store.snapshot()
        #expect(try V2Store(from: backend).snapshot() == live, "seed \(seed)")
        let read = try V2Store(snapshot: Array(live.utf8).rawSpan)
        #expect(read.snapshot() == live, "seed \(seed)")
        #expect(read.nextExpiration == store.nextExpiration)
    }
}
