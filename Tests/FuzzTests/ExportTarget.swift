import CommandLine
import EtcdBase

@testable import Exports

extension FuzzTarget {
    /// The file that `etcdctl import` reads.
    static let export = FuzzTarget(
        name: "export",
        seeds: {
            let edited =
                "{\"keys\": [ # a comment\r\n{\"value\": \"\\ud83d\\ude00\té😀\", \"key\": \"b\",} // another\r\n{\"key\": \"a\", \"value\": \"\"},]}"
            let get = #"{"header":{"cluster_id":1,"revision":3},"kvs":[{"key":"YQ==","mod_revision":2,"value":"/wA=","lease":75}],"count":1}"#
            let entries = [
                ExportFile.Entry(key: [0x2F, 0x61], value: [0xFF, 0], lease: 75, line: 1), .init(key: [0x2F, 0xC3], value: [0x0A], line: 2),
            ]
            return [
                written(entries, prefix: [0x2F]), Array(edited.utf8), Array(get.utf8), Array(#"[{"key": "a/", "flags": 1, "value": "/wA="}]"#.utf8),
                [0xFF, 0xFE] + edited.utf16.flatMap { [UInt8($0 & 0xFF), UInt8($0 >> 8)] },
            ]
        },
        words: [
            "etcd_export", "prefix", "prefix_base64", "keys", "kvs", "key", "key_base64", "value", "value_base64", "lease", "header", "more", "flags",
        ]
        .map { "\"\($0)\": " } + [#"\u0000"#, #"\ud800"#, "null", "-8000000000000000", "\u{FEFF}", "\r\n", "//"],
        check: { (input) throws(Finding) in
            let whole = read([input])
            try require(content(whole) == content(read(input.cut(into: 5))), "a file in pieces is read in another way")
            if case .failure(let error) = whole { try require(error.message.hasPrefix("file, line "), "an error has no line") }
            let entries = (try? whole.get().entries) ?? []
            try require(zip(entries, entries.dropFirst()).allSatisfy { $0.key.lexicographicallyPrecedes($1.key) }, "keys do not ascend")
            try checkWriting(entries)
            try checkWriting([.init(key: input + [1], value: input, line: 1)])
        })

    private static func checkWriting(_ entries: [ExportFile.Entry]) throws(Finding) {
        let text = written(entries, prefix: [])
        try require(content(read([text])) == content(entries), "written and read, the keys are others")
        let length = Int(CRC32C.checksum(text.rawSpan)) % (text.count - 1)
        try require((try? read([Array(text[..<length])]).get()) == nil, "a truncated export is accepted")
    }

    private static func written(_ entries: [ExportFile.Entry], prefix: [UInt8]) -> [UInt8] {
        var text = ExportText()
        text.begin(prefix: prefix, revision: 7)
        for entry in entries { text.add(entry.key, entry.value, lease: entry.lease) }
        text.end()
        return text.take()
    }

    private static func read(_ pieces: [[UInt8]]) -> Result<ExportFile, ExitError> {
        var rest = pieces[...]
        do throws(ExitError) { return .success(try ExportFile(name: "file") { rest.popFirst() ?? [] }) } catch { return .failure(error) }
    }

    private static func content(_ result: Result<ExportFile, ExitError>) -> [[UInt8]] {
        switch result {
        case .success(let file): content(file.entries)
        case .failure(let error): [Array(error.message.utf8)]
        }
    }

    private static func content(_ entries: [ExportFile.Entry]) -> [[UInt8]] { entries.flatMap { [$0.key, $0.value, Array("\($0.lease)".utf8)] } }
}
