import EtcdBase
import StoreV2
import Testing

/// The operations of v2.md §1 to §4.
@Suite struct V2OperationTests {
    @Test func `a set replaces the value and creates the node anew`() throws {
        var store = V2Store()
        #expect(try store.put("/1/a", "x").isCreation)
        let event = try store.put("/1/a", "y")
        #expect(!event.isCreation && event.node.createdIndex == 2 && event.previous?.value == Array("x".utf8))
        #expect(try store.listing("/1/a") == #"{"action":"get","node":{"key":"/a","value":"y","modifiedIndex":2,"createdIndex":2}}"#)
        #expect(store.index == 2)
    }

    @Test func `an update keeps the creation's index and needs the key`() throws {
        var store = V2Store()
        try store.put("/1/a", "x")
        let event = try store.update(V2Path("/1/a"), Array("y".utf8), now: testTime)
        #expect(event.action == .update && event.node.createdIndex == 1 && event.index == 2)
        #expect(refusal(&store) { (store) throws(V2Error) in try store.update(V2Path("/1/b"), [], now: testTime) } == "100 /1/b [2]")
    }

    @Test func `a create fails when the key exists`() throws {
        var store = V2Store()
        try store.create(V2Path("/1/a"), [], now: testTime)
        #expect(refusal(&store) { (store) throws(V2Error) in try store.create(V2Path("/1/a"), [], now: testTime) } == "105 /1/a [1]")
        #expect(store.index == 1)
    }

    @Test func `keys in order have the next index as name`() throws {
        var store = V2Store()
        try store.put("/1/f", "")
        let event = try store.createInOrder(V2Path("/1/q"), Array("x".utf8), now: testTime)
        #expect(String(decoding: event.node.key, as: UTF8.self) == "/1/q/00000000000000000002")
        #expect(refusal(&store) { (store) throws(V2Error) in try store.createInOrder(V2Path("/1/f"), [], now: testTime) } == "104 /1/f [2]")
    }

    @Test func `a comparison says what differs`() throws {
        var store = V2Store()
        try store.put("/1/a", "x")
        func swap(_ value: String, _ index: UInt64) -> String {
            refusal(&store) { (store) throws(V2Error) in
                try store.compareAndSwap(V2Path("/1/a"), previousValue: Array(value.utf8), previousIndex: index, Array("z".utf8), now: testTime)
            }
        }
        #expect(swap("y", 0) == "101 [y != x] [1]")
        #expect(swap("x", 9) == "101 [9 != 1] [1]")
        #expect(swap("y", 9) == "101 [y != x] [9 != 1] [1]")
        #expect(swap("x", 1) == "none")
        let ended = try store.compareAndDelete(V2Path("/1/a"), previousValue: [], previousIndex: 2, now: testTime)
        #expect(ended.action == .compareAndDelete && ended.previous?.value == Array("z".utf8) && store.index == 3)
    }

    @Test func `comparisons are for files only`() throws {
        var store = V2Store()
        try store.makeDirectory("/1/d")
        let path = V2Path("/1/d")
        #expect(
            refusal(&store) { (store) throws(V2Error) in
                try store.compareAndDelete(path, previousValue: [], previousIndex: 1, now: testTime)
            } == "102 /1/d [1]")
        #expect(
            refusal(&store) { (store) throws(V2Error) in
                try store.compareAndSwap(path, previousValue: [], previousIndex: 1, [], now: testTime)
            } == "102 /1/d [1]")
    }

    @Test func `a directory is deleted only when that is asked for, and empty or recursively`() throws {
        var store = V2Store()
        try store.put("/1/d/e/f", "x")
        #expect(refusal(&store) { (store) throws(V2Error) in try store.remove("/1/d") } == "102 /1/d [1]")
        #expect(refusal(&store) { (store) throws(V2Error) in try store.remove("/1/d", directory: true) } == "108 /1/d [1]")
        let event = try store.remove("/1/d", recursive: true)
        #expect(event.node.isDirectory && event.index == 2)
        #expect(refusal(&store) { (store) throws(V2Error) in try store.listing("/1/d/e") } == "100 /1/d [2]")
    }

    @Test func `the root and its first directories are read-only`() {
        var store = V2Store()
        for path in ["/", "/0", "/1", "/1/../1/"] {
            #expect(refusal(&store) { (store) throws(V2Error) in try store.put(path, "") } == "107 / [0]")
            #expect(refusal(&store) { (store) throws(V2Error) in try store.remove(path, recursive: true) } == "107 / [0]")
        }
    }

    @Test func `a directory replaces a file, and a directory is never replaced`() throws {
        var store = V2Store()
        try store.put("/1/a", "x")
        #expect(try store.makeDirectory("/1/a").previous?.value == Array("x".utf8))
        #expect(refusal(&store) { (store) throws(V2Error) in try store.makeDirectory("/1/a") } == "102 /1/a [2]")
        try store.put("/1/f", "")
        #expect(refusal(&store) { (store) throws(V2Error) in try store.put("/1/f/g/h", "") } == "104 /1/f [3]")
    }

    @Test func `a listing shows one level or all, and no hidden keys`() throws {
        var store = V2Store()
        for path in ["/1/b/c/d", "/1/a", "/1/_h/x", "/1/b/_g"] { try store.put(path, "v") }
        #expect(
            try store.listing("/1")
                == #"{"action":"get","node":{"dir":true,"nodes":[{"key":"/a","value":"v","modifiedIndex":2,"createdIndex":2},"#
                + #"{"key":"/b","dir":true,"modifiedIndex":1,"createdIndex":1}]}}"#)
        #expect(
            try store.listing("/1/b", recursive: true)
                == #"{"action":"get","node":{"key":"/b","dir":true,"nodes":[{"key":"/b/c","dir":true,"nodes":[{"key":"/b/c/d","value":"v","#
                + #""modifiedIndex":1,"createdIndex":1}],"modifiedIndex":1,"createdIndex":1}],"modifiedIndex":1,"createdIndex":1}}"#)
        #expect(try store.listing("/1/_h").contains("/_h/x"))
    }

    @Test func `a listing that is too long is refused`() throws {
        var store = V2Store()
        for number in 0..<100 { try store.put("/1/\(number)", "0123456789") }
        var out = ByteBuffer()
        do throws(V2Error) {
            try store.get(V2Path("/1"), now: testTime, bytesMax: 1000, into: &out)
            Issue.record("it was not refused")
        } catch { #expect(error.code == .raftInternal && out.isEmpty) }
    }

    // MARK: Time to live

    @Test func `seconds are rounded up, and a write without a time to live ends it`() throws {
        var store = V2Store()
        let event = try store.put("/1/a", "x", expiration: testTime + oneSecond + 1)
        #expect(event.node.ttl == 2 && store.nextExpiration == testTime + oneSecond + 1)
        try store.update(V2Path("/1/a"), Array("y".utf8), now: testTime)
        #expect(store.nextExpiration == nil)
    }

    @Test func `keys expire in the order of their times, one index each`() throws {
        var store = V2Store()
        try store.put("/1/b", "", expiration: testTime + 2)
        try store.put("/1/c", "", expiration: testTime + 1)
        try store.put("/1/a", "", expiration: testTime + 2)
        try store.makeDirectory("/1/d", expiration: testTime + 3)
        try store.put("/1/d/x", "", expiration: testTime + 3)
        try store.put("/1/e", "", expiration: testTime + 4)
        try store.watch("/1", recursive: true, stream: true, ticket: 1)
        store.expire(through: testTime + 3, now: testTime)
        let news = store.takeNews()
        #expect(news.events.map { String(decoding: $0.node.key, as: UTF8.self) } == ["/1/c", "/1/b", "/1/a", "/1/d"])
        #expect(news.events.allSatisfy { $0.action == .expire } && news.events.map(\.index) == [7, 8, 9, 10])
        #expect(store.nextExpiration == testTime + 4)
    }

    @Test func `a refresh keeps the value and wakes nobody`() throws {
        var store = V2Store()
        try store.put("/1/a", "x", expiration: testTime + oneSecond)
        try store.watch("/1/a", ticket: 1)
        let event = try store.put("/1/a", "", expiration: testTime + 9 * oneSecond, refresh: true)
        #expect(event.node.value == Array("x".utf8) && event.node.ttl == 9 && store.index == 2)
        #expect(store.woken().isEmpty)
        try store.watch("/1/a", since: 2, ticket: 2)
        #expect(store.woken().isEmpty, "the history skips it too")
        #expect(refusal(&store) { (store) throws(V2Error) in try store.put("/1/b", "", refresh: true) } == "100 /1/b [2]")
    }

    @Test func `an existing directory gets a new time to live where no member of 3.5 can be`() throws {
        var store = V2Store()
        try store.makeDirectory("/1/d")
        let path = V2Path("/1/d")
        #expect(
            refusal(&store) { (store) throws(V2Error) in
                try store.update(path, [], expiration: testTime + oneSecond, now: testTime)
            } == "300 nodePath /1/d : Not a file () [0]")
        let event = try store.update(path, [], expiration: testTime + oneSecond, renewsDirectories: true, now: testTime)
        #expect(event.node.isDirectory && event.node.ttl == 1 && store.index == 2)
    }

    // MARK: Hostile shapes

    @Test func `a path of twenty thousand components is created, listed and removed`() throws {
        var store = V2Store()
        let depth = 20_000
        try store.put("/1" + String(repeating: "/a", count: depth), "x")
        #expect(try store.listing("/1" + String(repeating: "/a", count: depth)).contains("\"value\":\"x\""))
        var out = ByteBuffer()
        try store.get(V2Path("/1" + String(repeating: "/a", count: depth - 2000)), isRecursive: true, now: testTime, into: &out)
        try store.remove("/1/a", recursive: true)
        #expect(try store.listing("/1") == #"{"action":"get","node":{"dir":true}}"#)
    }

    @Test func `a path is cleaned like Go's`() {
        for (raw, clean) in [("", "/"), ("/", "/"), ("a//b/", "/a/b"), ("/a/./../b", "/b"), ("/../..", "/"), ("/a/..", "/")] {
            #expect(String(decoding: V2Path(raw).text, as: UTF8.self) == clean)
        }
    }
}
