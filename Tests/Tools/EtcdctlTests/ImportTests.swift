import CommandLine
import EtcdBase
import EtcdWire
import Exports
import Testing

@testable import EtcdctlCommands
@testable import KeyTools

@Suite struct ImportTests {
    private func read(_ text: String) throws(ExitError) -> ExportFile {
        var pieces = [Array(text.utf8)]
        return try ExportFile(name: "file") { pieces.popLast() ?? [] }
    }

    /// The prefix that would be pruned, and the keys' new names.
    private func place(_ exported: String, _ keys: String, from source: String? = nil, to target: String?) throws(ExitError) -> String {
        let entries = keys.split(separator: " ").map { #"{"key": "\#($0)", "value": ""}"# }.joined()
        var file = try read(#"{"prefix": "\#(exported)", "keys": [\#(entries)]}"#)
        let place = try ImportPlace(&file, name: "file", .init(source: source.map { Array($0.utf8) }, target: target.map { Array($0.utf8) }))
        return ([place.new] + file.keys).map { String(decoding: $0, as: UTF8.self) }.joined(separator: " ")
    }

    @Test(arguments: ["/config", "/config/"], ["/staging", "/staging/"])
    func `a folder stays a folder with and without its slash`(old: String, new: String) throws {
        #expect(try place(old, "/config/a", to: new) == "/staging/ /staging/a")
        #expect(try place("", "/config/a /other", from: old, to: new) == "/staging/ /staging/a")
        #expect(try place(old, "/config/a", to: nil) == "/config/ /config/a")
    }

    @Test func `other prefixes are replaced without joining two names`() throws {
        #expect(try place("app:", "app:a", to: "copy") == "copy: copy:a")
        #expect(try place("", "a", to: "/copy") == "/copy/ /copy/a")
        #expect(try place("", "/a", to: "/copy") == "/copy/ /copy/a")
        #expect(try place("/app/", "/app/a", to: "app.") == "app. app.a")
        #expect(try place("/web", "/web1 /web2", to: "/db") == "/db /db1 /db2")
        #expect(try place("/a", "/a/x /a-b", from: "/a", to: "/c") == "/c /c-b /c/x")
        #expect(try place("/app/a", "/app/a", to: "/app/b") == "/app/b /app/b")
    }

    @Test func `prefixes that can be read in two ways are refused`() {
        #expect(throws: ExitError.self) { try place("", "/app/a /apple/b", from: "/app", to: nil) }
        #expect(throws: ExitError.self) { try place("/app", "/app/a /apple/b", to: "/copy") }
        #expect(throws: ExitError.self) { try place("/app", "/app /app/a", to: "/copy/") }
        #expect(throws: ExitError.self) { try place("/app/", "/app/a", to: "/copy/*") }
        #expect(throws: ExitError.self) { try place("/app/", "/app/a", to: "--dry-run") }
        let error = #expect(throws: ExitError.self) { try place("", "/app/a", from: "app/", to: nil) }
        #expect(error?.message.hasSuffix(#"did you mean "/app/"?"#) == true)
    }

    @Test(
        arguments: [
            (#""mod_revision": 2, "lease": 1000000000000000"#, 1_000_000_000_000_000),
            (#""lease": "1000000000000000", "mod_revision": "2""#, 1_000_000_000_000_000),
            (#""lease": "1000000000000000", "mod_revision": 2"#, 1 << 60), (#""mod_revision": 2, "lease": "ffffffffffffffff""#, -1),
        ] as [(String, Int64)])
    func `a lease of a get is hexadecimal only as --hex writes it`(fields: String, lease: Int64) throws {
        #expect(try read(#"{"kvs": [{"key": "YQ==", "value": "Yg==", \#(fields)}]}"#).entries.map(\.lease) == [lease])
    }

    @Test(arguments: [
        #"[{"key": "a", "value": "blue"}]"#, #"[{"key": "a", "flags": 0, "value": "?"}]"#, #"[{"key": "a", "flags": 0, "value": ""}"#,
        #"{"header": {}, "count": 2}"#,
    ])
    func `a list that is not Consul's and a count without keys are refused`(text: String) {
        #expect(throws: ExitError.self) { try read(text) }
    }

    @Test func `only a file that names its prefix, or that a person wrote, is known to be whole`() throws {
        #expect(try !read(#"{"keys": []}"#).mayBePartial && !read(#"{"prefix": "a", "revision": 2, "keys": []}"#).mayBePartial)
        for text in ["[]", #"{"header": {}}"#, #"{"revision": 2, "keys": []}"#] { #expect(try read(text).mayBePartial, "\(text)") }
    }

    @Test func `a key of another history is new, although it was created at the same revision`() {
        func pair(_ modRevision: Int64, version: Int64) -> Mvccpb.KeyValue {
            .with { ($0.createRevision, $0.modRevision, $0.version) = (2, modRevision, version) }
        }
        let (mode, wanted) = (KeyPlan.Mode.keepNew(since: 5), pair(3, version: 2))
        #expect(!mode.keeps(pair(6, version: 3), inPlaceOf: wanted))
        #expect(mode.keeps(pair(4, version: 3), inPlaceOf: wanted) && mode.keeps(pair(6, version: 2), inPlaceOf: wanted))
    }
}
