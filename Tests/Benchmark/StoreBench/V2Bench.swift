import EtcdBase
import CEtcdSystem
import Storage
import StoreV2
import EtcdWire

/// The v2 store: a million keys in a thousand directories, then 50,000 clients that one change wakes. Run: store-bench v2 [keys]
@MainActor func measureV2() throws {
    let count = CommandLine.arguments.count > 2 ? Int(CommandLine.arguments[2]) ?? 1_000_000 : 1_000_000
    var store = V2Store()
    var backend = Backend.inMemory()
    let value = [UInt8](repeating: 0x61, count: 16)
    func path(_ number: Int) -> V2Path { V2Path("/1/directory-\(number % 1000)/key-\(number)") }
    try measure("v2 create", count) { for number in 0..<count { try store.set(path(number), value, now: 0) } }
    try measure("v2 set again", count) { for number in 0..<count { try store.set(path(number), value, now: 0) } }
    store.beginStoring()
    measure("v2 rows", count) { store.storeChanges(in: &backend) }
    try measure("v2 set with its rows", count / 10) {
        for number in 0..<count / 10 {
            try store.set(path(number), value, now: 0)
            store.storeChanges(in: &backend)
        }
    }
    var text = ByteBuffer()
    measure("v2 snapshot, written", count) { store.writeSnapshot(into: &text) }
    try measure("v2 snapshot, read", count) { _ = try V2Store(snapshot: text.span) }
    measure("v2 restart from rows", count) { _ = try? V2Store(from: backend) }
    let clients = 50_000
    try measure("v2 clients that wait", clients) {
        for ticket in 0..<clients {
            _ = try store.watch(
                path(ticket % 100), isRecursive: false, isStream: false, since: 0, by: V2WatchClient(loop: 0, ticket: UInt64(ticket)))
        }
    }
    var woken = 0
    try measure("v2 clients woken", clients) {
        try store.delete(V2Path("/1/directory-0"), isDirectory: true, isRecursive: true, now: 0)
        for number in 0..<100 where number % 1000 != 0 { try store.set(path(number), value, now: 0) }
        woken = store.takeNews().deliveries.count
    }
    print("woken: \(woken)")
    try measure("v2 removed", count) {
        for number in 1..<1000 { try store.delete(V2Path("/1/directory-\(number)"), isDirectory: true, isRecursive: true, now: 0) }
    }
    measure("v2 rows of removed keys", count) { store.storeChanges(in: &backend) }
}
