import CommandLine
import EtcdBase
import EtcdWire
import Testing

@testable import EtcdctlCommands
@testable import KeyTools

@Suite struct MirrorTests {
    private func put(_ key: String, bytes: Int = 1) -> MirrorBatch.Change {
        MirrorBatch.Change(key: Array(key.utf8), value: [UInt8](repeating: 7, count: bytes))
    }

    @Test func `changes of several revisions go together until there are too many, or too large ones`() {
        var batch = MirrorBatch(operationsMax: 3)
        batch.add(put("a"))
        #expect(batch.hasRoom(for: [put("b"), put("c")]))
        #expect(!batch.hasRoom(for: [put("b"), put("c"), put("d")]))
        #expect(!batch.hasRoom(for: [put("b", bytes: 1 << 20)]))
    }

    /// A transaction takes each key once, and the second change must come after the first.
    @Test func `a key that changes again begins another transaction`() {
        var batch = MirrorBatch(operationsMax: 128)
        batch.add(put("a"))
        #expect(!batch.hasRoom(for: [MirrorBatch.Change(key: Array("a".utf8), value: nil)]))
        #expect(batch.hasRoom(for: [MirrorBatch.Change(key: Array("b".utf8), value: nil)]))
    }

    @Test func `the transaction has the changes in their order`() {
        var batch = MirrorBatch(operationsMax: 128)
        batch.add(put("a"))
        batch.add(MirrorBatch.Change(key: Array("b".utf8), value: nil))
        let operations = batch.request.success.map(\.request)
        guard case .requestPut(let first)? = operations.first, case .requestDeleteRange(let second)? = operations.last else {
            Issue.record("\(operations)")
            return
        }
        #expect(operations.count == 2 && first.key == Array("a".utf8) && first.value == [7] && second.key == Array("b".utf8))
    }

    @Test func `copied keys keep their prefix, get another one, or lose it`() throws {
        func copy(_ key: String, _ prefix: String, _ destination: String, atRoot: Bool) throws(ExitError) -> String {
            let names = try MirrorNames(prefix: prefix, destination: destination, isAtRoot: atRoot)
            return String(decoding: try names.copy(of: Array(key.utf8)), as: UTF8.self)
        }
        #expect(try copy("a/b/a/", "a/", "", atRoot: false) == "a/b/a/")
        #expect(try copy("a/b/a/", "a/", "x/", atRoot: false) == "x/b/a/")
        #expect(try copy("a/b/a/", "a/", "", atRoot: true) == "b/a/")
        #expect(try copy("b", "", "x/", atRoot: false) == "x/b")
        #expect(throws: ExitError.self) { try copy("a/", "a/", "", atRoot: true) }
        #expect(throws: ExitError.self) { try copy("a", "", "x", atRoot: true) }
    }
}
