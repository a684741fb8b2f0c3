import CommandLine
import EtcdBase
import EtcdSystem
import TextFormats

/// The flags, completed by the file `--config`. Remembers where each value is from.
struct MetadOptions {
    private(set) var flags: CommandFlags
    private(set) var warnings: [String] = []
    /// File and line of those that the file has set.
    private var places: [String: String] = [:]

    private static let keys = MetadSettings.flags.filter { !["config", "version", "pprof"].contains($0.name) }

    @_optimize(none)
    init(_ given: CommandFlags) throws(UsageError) {
        flags = given
        let path = given.text("config")
        guard !path.isEmpty else { return }
        let root = try Self.read(path)
        guard !root.isNull else {
            warnings.append("\(path) has no settings; only flags and defaults apply")
            return
        }
        guard case .mapping(let pairs) = root.content else { throw UsageError("\(path): lines such as `backend: etcd` are expected", status: 2) }
        // The original reads only `Group`, so that it takes precedence over the documented `group`.
        for pair in pairs.filter({ $0.key == "Group" }) + pairs.filter({ $0.key != "Group" }) { try take(pair, at: "\(path), line \(pair.line)") }
    }

    private static func read(_ path: String) throws(UsageError) -> YAMLNode {
        let bytes: [UInt8]
        do throws(FileError) { bytes = try Files.read(path, bytesMax: 1 << 20).array } catch {
            throw UsageError("the configuration file cannot be read: \(error)", status: 2)
        }
        do throws(YAMLError) { return try YAMLParser.parse(bytes) } catch { throw UsageError("\(path), \(error)", status: 2) }
    }

    @_optimize(none)
    private mutating func take(_ pair: YAMLNode.Pair, at place: String) throws(UsageError) {
        guard let flag = Self.keys.first(where: { $0.name == pair.key.lowercased() }) else {
            // `password:secret` without a space would be a key.
            let key = pair.key.prefix(40).prefix { $0.isLetter || $0 == "_" || $0 == "-" }
            return warnings.append("\(place): unknown key \(key) is ignored" + (key == "only_self" ? "; access rules have replaced it" : ""))
        }
        guard !pair.value.isNull, !flags.isSet(flag.name) else { return }
        places[flag.name] = place
        let items = if case .sequence(let items) = pair.value.content, flag.kind == .strings { items } else { [pair.value] }
        var texts: [String] = []
        for item in items where !item.isNull {
            guard case .scalar(let text, _) = item.content else { throw UsageError("\(place): \(flag.name) needs a plain value", status: 2) }
            texts.append(flag.kind == .bool ? item.boolean.map { String($0) } ?? text : text)
        }
        if let fault = flags.supply(flag.name, texts.joined(separator: ",")) { throw UsageError("\(place): \(flag.name): \(fault)", status: 2) }
    }

    func list(_ name: String) -> [String] { flags.list(name).map { $0.filter { !$0.isWhitespace } }.filter { !$0.isEmpty } }

    func mistake(_ name: String, _ advice: String, value: String? = nil) -> UsageError {
        let origin = places[name].map { "\($0): \(name)" } ?? "--\(name)"
        return UsageError("\(origin) is \(GoText.quote(value ?? flags.text(name))): \(advice)", status: 2)
    }
}
