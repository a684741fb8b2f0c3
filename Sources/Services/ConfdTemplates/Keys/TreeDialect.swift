import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdWire

/// The requests and answers of a backend that serves a tree of keys over HTTP.
package enum TreeDialect {
    case etcdv2, metad

    package var name: String { self == .metad ? "metad" : "the v2 API" }

    package func read(_ path: KeysPath, isWhole: Bool) -> KeysCall {
        self == .metad ? KeysCall("GET", "\(path)") : .get("/v2/keys\(path)", recursive: isWhole, sorted: true, quorum: true)
    }

    package func wait(_ path: KeysPath, after version: Int64) -> KeysCall {
        guard self == .metad else { return .wait("/v2/keys\(path)", after: UInt64(clamping: version), recursive: true) }
        return KeysCall("GET", "\(path)", query: [("wait", "true"), ("prev_version", "\(version)")])
    }

    /// The directories above it do not list it.
    package func isHidden(_ path: KeysPath) -> Bool { self == .etcdv2 && path.description.contains("/_") }

    package func reading(of path: KeysPath, _ response: PooledHTTPClient.Response) throws(ConfdError) -> KeysReading {
        self == .metad ? try Self.metadReading(path, response) : try Self.v2Reading(path, response)
    }

    /// How an error says that a server has no v2 API.
    package static let notServed = "it is not served there"

    private static func v2Reading(_ path: KeysPath, _ response: PooledHTTPClient.Response) throws(ConfdError) -> KeysReading {
        var reading = KeysReading(revision: response.header("x-etcd-index").flatMap { Int64($0) } ?? 0)
        guard response.status == 200 else {
            let error = KeysError(body: response.body)
            if error.code == KeysError.keyNotFound { return KeysReading(revision: reading.revision, absent: [path]) }
            if let code = error.code, code != 0 { throw ConfdError(error) }
            throw ConfdError(response.status == 404 ? notServed : "the answer has status \(response.status)")
        }
        var open: [KeysNode]
        do throws(KeysError) { open = [try KeysAnswer(body: response.body, index: 0).node] } catch { throw ConfdError(error) }
        while let node = open.popLast() {
            open += node.nodes ?? []
            guard !node.isDirectory else { continue }
            reading.entries.append(.init(key: Array(node.key.utf8), value: Array(node.value.utf8), revision: Int64(clamping: node.modifiedIndex)))
        }
        return reading
    }

    private static func metadReading(_ path: KeysPath, _ response: PooledHTTPClient.Response) throws(ConfdError) -> KeysReading {
        guard [200, 404].contains(response.status) else { throw ConfdError("the answer has status \(response.status)") }
        // Else the 404 of any web server would empty the file.
        guard let version = response.header("x-metad-version").flatMap({ Int64($0) }) else {
            throw ConfdError("the answer has no X-Metad-Version, so that is no metad")
        }
        let age = response.header("x-metad-age").flatMap { Int($0) } ?? 0
        return KeysReading(entries: response.status == 200 ? try JSONTree.entries(response.body, at: path) : [], revision: version, isStale: age >= 3)
    }
}

/// A JSON text as keys: the names of objects and the positions in lists are the parts of their paths.
package enum JSONTree {
    /// `null` is the value for JSON's null; with nil it makes no key.
    package static func entries(_ text: Bytes, at root: KeysPath, null: String? = "null") throws(ConfdError) -> [KeysReading.Entry] {
        var entries: [KeysReading.Entry] = []
        do throws(JSONError) {
            var reader = try JSONReader(text.span, depthMax: 1000)
            try read(&reader, key: root.bytes.count == 1 ? [] : root.bytes, null: null, into: &entries)
            guard reader.upcoming() == nil else { throw .endOfText }
        } catch { throw ConfdError("the text is not valid JSON") }
        return entries
    }

    private static func read(_ reader: inout JSONReader, key: [UInt8], null: String?, into entries: inout [KeysReading.Entry]) throws(JSONError) {
        let value: String?
        switch reader.upcoming().map({ Unicode.Scalar($0) }) {
        case "{":
            _ = try reader.beginObject()
            while let name = try reader.nextMember() { try read(&reader, key: key + "/\(name.trimmingPrefix("/"))".utf8, null: null, into: &entries) }
            return
        case "[":
            _ = try reader.beginList()
            for position in 0... {
                guard try reader.nextElement() else { break }
                try read(&reader, key: key + "/\(position)".utf8, null: null, into: &entries)
            }
            return
        case "t", "f": value = "\(try reader.bool() ?? false)"
        case "\"", "n": value = try reader.string() ?? null
        default:
            let number = try reader.double() ?? 0
            value = Int64(exactly: number).map { "\($0)" } ?? "\(number)"
        }
        if let value { entries.append(KeysReading.Entry(key: key, value: Array(value.utf8))) }
    }
}
