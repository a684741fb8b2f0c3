import CommandLine
import EtcdBase
import EtcdHTTP
import EtcdWire
import Exports
import Gateway

/// Reads a file for the page as `etcdctl import` does, and gives its keys the names that they get in the cluster. It touches no cluster: the page
/// compares and writes with the rights of its user. Anybody may ask, so the input and the output are limited.
///
/// The body is the file. The query has its `name`, and the command's flags `prefix`, `source-prefix` and `prune`.
enum ImportReading {
    static let fileBytesMax: Int = 8 << 20
    /// The prefix is repeated in each key of the answer.
    private static let addedBytesMax: Int = 8 << 20

    static func answer(to request: HTTPRequest) -> PlainAnswer {
        do throws(ExitError) { return try read(request) } catch { return Failure.answer(GRPCCode.invalidArgument, error.message) }
    }

    private static func read(_ request: HTTPRequest) throws(ExitError) -> PlainAnswer {
        func parameter(_ name: String) -> [UInt8]? {
            let start: [UInt8] = Array("\(name)=".utf8)
            let pair = request.query.utf8.split(separator: UInt8(ascii: "&")).first { $0.starts(with: start) }
            return pair.map { PercentEncoding.decoded($0.dropFirst(start.count)) }
        }
        let name: String = parameter("name").map(KeyText.word) ?? "the file"
        var pieces: [[UInt8]] = [request.body.array]
        var file: ExportFile = try ExportFile(name: name) { pieces.popLast() ?? [] }
        if file.mayLackValues, !file.entries.isEmpty { throw file.lackOfValues(name: name) }
        let target: [UInt8]? = parameter("prefix")
        guard (target?.count ?? 0) * file.entries.count <= addedBytesMax else {
            throw .arguments("\(name) has too many keys for so long a prefix; use `etcdctl import`")
        }
        // The page asks before it deletes.
        let wish = ImportPlace.Wish(source: parameter("source-prefix"), target: target, prunes: parameter("prune") != nil, allowsAllKeys: true)
        let place: ImportPlace = try ImportPlace(&file, name: name, wish)
        return JSONWriter.answer { json in
            json.field("prefix", always: place.new)
            json.field("may_be_partial", always: file.mayBePartial)
            json.list("warnings", texts: file.warnings + place.warnings)
            json.list("keys", file.entries) { entry, json in
                json.field("key", always: entry.key)
                json.field("value", bytes: entry.value)
                json.field("lease", int64: entry.lease)
            }
        }
    }
}
