import EtcdBase
import StoreV2
import Testing

/// The rules of v2.md §5.
@Suite struct V2WatchTests {
    @Test func `one event ends the waiting, and a stream goes on`() throws {
        var store = V2Store()
        try store.watch("/1/a", ticket: 1)
        try store.watch("/1/a", stream: true, ticket: 2)
        try store.put("/1/a", "x")
        try store.put("/1/a", "y")
        #expect(store.woken() == [1: [1], 2: [1, 2]])
        #expect(store.watcherCount == 1)
    }

    @Test func `without recursive only the key itself counts`() throws {
        var store = V2Store()
        try store.watch("/1/d", ticket: 1)
        try store.watch("/1/d", recursive: true, ticket: 2)
        try store.watch("/1", recursive: true, ticket: 3)
        try store.watch("/1/dx", recursive: true, ticket: 4)
        try store.put("/1/d/x", "")
        #expect(store.woken() == [2: [1], 3: [1]])
    }

    @Test func `a removed directory wakes who watches an existing path below it`() throws {
        var store = V2Store()
        try store.put("/1/d/e/f", "")
        for (ticket, path) in ["/1/d", "/1/d/e", "/1/d/e/f", "/1/d/missing", "/1/dx"].enumerated() {
            try store.watch(path, stream: true, ticket: UInt64(ticket))
        }
        let event = try store.remove("/1/d", recursive: true)
        #expect(store.woken() == [0: [event.index], 1: [event.index], 2: [event.index]], "each once")
    }

    @Test func `a recursive watch does not see hidden keys below it, live or from the history`() throws {
        var store = V2Store()
        try store.watch("/1", recursive: true, ticket: 1)
        try store.watch("/1/_h", recursive: true, ticket: 2)
        try store.put("/1/_h/x", "")
        #expect(store.woken() == [2: [1]])
        try store.put("/1/y", "")
        #expect(store.woken() == [1: [2]])
        try store.watch("/1", recursive: true, since: 1, ticket: 3)
        try store.watch("/1/_h", recursive: true, since: 1, ticket: 4)
        #expect(store.woken() == [3: [2], 4: [1]])
    }

    @Test func `a stream gets the whole history that it asks for, and then goes on`() throws {
        var store = V2Store()
        for value in ["x", "y", "z"] { try store.put("/1/a", value) }
        try store.watch("/1/a", stream: true, since: 2, ticket: 1)
        try store.put("/1/a", "!")
        #expect(store.woken() == [1: [2, 3, 4]])
    }

    @Test func `the history of a removed directory concerns only paths below it`() throws {
        var store = V2Store()
        try store.put("/1/h/x", "")
        try store.remove("/1/h", recursive: true)
        try store.watch("/1/hxyz", since: 2, ticket: 1)
        try store.watch("/1/h/x", since: 2, ticket: 2)
        #expect(store.woken() == [2: [2]])
    }

    @Test func `a thousand events are kept`() throws {
        var store = V2Store()
        for _ in 0..<1005 { try store.put("/1/a", "") }
        #expect(
            refusal(&store) { (store) throws(V2Error) in
                try store.watch("/1/a", since: 5, ticket: 1)
            } == "401 the requested history has been cleared [6/5] [1005]")
        try store.watch("/1/a", since: 6, ticket: 2)
        #expect(store.woken() == [2: [6]])
    }

    @Test func `an index of the future is waited for`() throws {
        var store = V2Store()
        try store.watch("/1/a", since: 3, ticket: 1)
        for _ in 0..<4 { try store.put("/1/a", "") }
        #expect(store.woken() == [1: [3]])
    }

    @Test func `a client that has left is not woken, and leaves nothing behind`() throws {
        var store = V2Store()
        for ticket in 0..<100 { try store.watch("/1/\(ticket % 7)/x", ticket: UInt64(ticket)) }
        for ticket in 0..<100 { store.stopWatching(V2WatchClient(loop: 0, ticket: UInt64(ticket))) }
        try store.put("/1/3/x", "")
        #expect(store.woken().isEmpty && store.watcherCount == 0)
    }

    @Test func `large values shorten the history instead of filling the memory`() throws {
        var store = V2Store()
        let value = [UInt8](repeating: 0x61, count: 8 << 20)
        for _ in 0..<20 { try store.set(V2Path("/1/a"), value, now: testTime) }
        #expect(refusal(&store) { (store) throws(V2Error) in try store.watch("/1/a", since: 2, ticket: 1) }.hasPrefix("401"))
        #expect(refusal(&store) { (store) throws(V2Error) in try store.watch("/1/a", since: 20, ticket: 1) } == "none")
    }

    @Test func `clients that ask for the same old event share it`() throws {
        var store = V2Store()
        try store.put("/1/a", "x")
        for ticket: UInt64 in 1...3 { try store.watch("/1/a", since: 1, ticket: ticket) }
        let news = store.takeNews()
        #expect(news.deliveries.count == 3 && news.events.count == 1)
    }
}
