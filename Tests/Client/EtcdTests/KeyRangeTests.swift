import Testing

@testable import Etcd

@Suite struct KeyRangeTests {
    private let keys: [ByteString] = ["a", "a/", "a/1", "a0", "b", ByteString([0xFF]), ByteString([0xFF, 0xFF])]

    private func selected(by range: KeyRange) -> [ByteString] { keys.filter { range.contains($0) } }

    @Test func `each kind of range selects its keys`() {
        #expect(selected(by: .key("a")) == ["a"])
        #expect(selected(by: .prefix("a/")) == ["a/", "a/1"])
        #expect(selected(by: .from("a/1", upTo: "b")) == ["a/1", "a0"])
        #expect(selected(by: .from("b")) == Array(keys.suffix(3)))
        #expect(selected(by: .all) == keys)
    }

    @Test func `an empty prefix selects all keys, and a prefix of 0xFF has no end`() {
        #expect(KeyRange.prefix("") == .all)
        #expect(selected(by: .prefix(ByteString([0xFF]))) == Array(keys.suffix(2)))
    }

    /// In the protocol, an empty end means one key, and a zero byte means all later keys.
    @Test(arguments: ["", "\0", "a"]) func `a range whose end is not after its start is empty`(end: String) {
        #expect(selected(by: .from("a", upTo: end)).isEmpty)
    }

    @Test func `a namespace confines a range without an end`() {
        let stored = KeyNamespace(prefix: Array("app/".utf8)).stored(KeyRange.from("m"))
        #expect(KeyRange(stored) == .from("app/m", upTo: "app0"))
    }

    @Test func `a namespace is added to a key and removed again, but an empty key stays empty`() {
        let namespace = KeyNamespace(prefix: Array("app/".utf8))
        let stored = namespace.stored(ByteString("color"))
        #expect(ByteString(stored) == "app/color")
        #expect(namespace.visible(stored) == "color")
        #expect(namespace.stored(ByteString("")).isEmpty)
    }
}
