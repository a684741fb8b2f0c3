import CommandLine
import EtcdBase

/// The content of an export, or of the output of `etcdctl get -w json`. Decides whether a file is valid; all of it is checked before any is used.
/// Unknown fields of an export are refused, because a misspelt one would lose a value.
struct ExportFile {
    struct Entry {
        var key: [UInt8] = []
        var value: [UInt8] = []
        var lease: Int64 = 0
        let line: Int
    }

    /// In ascending order of their keys, which all differ.
    private(set) var entries: [Entry] = []
    /// The prefix that was exported; nil if the file does not say.
    private(set) var prefix: [UInt8]?
    /// It is the answer to a get that has left out some keys.
    private(set) var isPartial = false

    private var fields: Set<String> = []
    private var hasValues = false
    private var statedCount = 0

    init(name: String, _ source: @escaping ExportInput.Source) throws(ExitError) {
        var scanner = ExportScanner(name: name, source)
        guard try scanner.upcoming() != nil else { throw scanner.fault("the file is empty; export or copy it again") }
        try scanner.object(#"the { that begins an export, as in {"keys": [{"key": "a", "value": "b"}]}"#) { name, scanner throws(ExitError) in
            try read(field: name, &scanner)
        }
        guard try scanner.upcoming() == nil else { throw scanner.unexpected("the end of the file after the closing }") }
        guard fields.contains("keys") != (fields.contains("kvs") || fields.contains("header")) else {
            throw scanner.fault(#"expected either the "keys" of an export, or the "header" and "kvs" of `etcdctl get -w json`"#)
        }
        if let first = entries.first, !hasValues {
            throw scanner.fault("no key has a value, as after `get --keys-only`; use `etcdctl export`", line: first.line)
        }
        isPartial = isPartial || statedCount > 0 && entries.isEmpty
        try sort(scanner)
    }

    private mutating func read(field name: String, _ scanner: inout ExportScanner) throws(ExitError) {
        guard fields.insert(name == "prefix_base64" ? "prefix" : name).inserted else { throw scanner.fault("\(Self.quote(name)) is there twice") }
        switch name {
        case "etcd_export":
            let version = try scanner.word()
            guard Double(version) == Double(ExportText.version) else {
                throw scanner.fault(
                    "the export has format \(Self.quote(version)), and this etcdctl reads format \(ExportText.version); use a newer one")
            }
        case "prefix", "prefix_base64": prefix = try Self.bytes(name, isBase64: name != "prefix", &scanner)
        case "keys", "kvs": try scanner.list { scanner throws(ExitError) in try readEntry(ofGet: name == "kvs", &scanner) }
        case "more": isPartial = try scanner.word() == "true"
        case "count": statedCount = Int(try scanner.word()) ?? 0
        case "revision", "header": try scanner.skipValue()
        default: throw scanner.fault(#"unknown field \#(Self.quote(name)); an export has "etcd_export", "prefix", "revision" and "keys""#)
        }
    }

    /// A get writes all bytes as base64, leases as decimal numbers, and no field for an empty value.
    private mutating func readEntry(ofGet: Bool, _ scanner: inout ExportScanner) throws(ExitError) {
        _ = try scanner.upcoming()
        let line = scanner.line
        var (key, value, lease): ([UInt8]?, [UInt8]?, Int64?) = (nil, nil, nil)
        try scanner.object(#"an entry such as {"key": "a", "value": "b"}, or ]"#) { name, scanner throws(ExitError) in
            switch name {
            case "key" where key == nil, "key_base64" where key == nil: key = try Self.bytes(name, isBase64: ofGet || name != "key", &scanner)
            case "value" where value == nil, "value_base64" where value == nil:
                value = try Self.bytes(name, isBase64: ofGet || name != "value", &scanner)
            case "lease" where lease == nil: lease = try Self.lease(radix: ofGet ? 10 : 16, &scanner)
            case "key", "key_base64", "value", "value_base64", "lease": throw scanner.fault("the entry has a second \(Self.quote(name))")
            case "create_revision" where ofGet, "mod_revision" where ofGet, "version" where ofGet: try scanner.skipValue()
            default:
                throw scanner.fault(
                    #"unknown field \#(Self.quote(name)); an entry has "key" or "key_base64", "value" or "value_base64", and "lease""#)
            }
        }
        guard let key, !key.isEmpty else { throw scanner.fault(#"the entry has no "key", or an empty one"#, line: line) }
        guard value != nil || ofGet else { throw scanner.fault(#"\#(PlanReport.text(key)) has no "value"; write "" for an empty one"#, line: line) }
        hasValues = hasValues || value != nil
        entries.append(Entry(key: key, value: value ?? [], lease: lease ?? 0, line: line))
    }

    private static func bytes(_ name: String, isBase64: Bool, _ scanner: inout ExportScanner) throws(ExitError) -> [UInt8] {
        let text = try scanner.string("a text in double quotes for \(quote(name))")
        guard let bytes = isBase64 ? Base64.decode(text) : text else { throw scanner.fault("\(quote(name)) is not valid base64") }
        return bytes
    }

    private static func lease(radix: Int, _ scanner: inout ExportScanner) throws(ExitError) -> Int64 {
        let word = try scanner.word()
        guard let lease = word.isEmpty || word == "null" ? 0 : Int64(word, radix: radix) else {
            throw scanner.fault(#"\#(quote(word)) is not the ID of a lease; correct it, or remove the field "lease""#)
        }
        return lease
    }

    private static func quote(_ word: String) -> String { GoText.quote(Array(word.utf8.prefix(60))) }

    private mutating func sort(_ scanner: ExportScanner) throws(ExitError) {
        // The sort is stable, so that of two equal keys the earlier comes first.
        entries.sort { $0.key.compare($1.key.rawSpan) < 0 }
        let repeats = entries.indices.dropFirst().filter { entries[$0].key == entries[$0 - 1].key }
        guard let first = repeats.first else { return }
        let named = repeats.prefix(10).map { "\(PlanReport.text(entries[$0].key)) (lines \(entries[$0 - 1].line) and \(entries[$0].line))" }
        let rest = repeats.count > named.count ? " and \(repeats.count - named.count) more" : ""
        throw scanner.fault("duplicate key \(named.joined(separator: ", "))\(rest); keep one entry for each key", line: entries[first].line)
    }

    // MARK: Other prefixes

    /// Removes the entries that are not under `prefix`.
    mutating func keep(under prefix: [UInt8]) { entries.removeAll { !$0.key.starts(with: prefix) } }

    /// Replaces the prefix of each key, which keeps their order.
    mutating func move(from old: [UInt8], to new: [UInt8], name: String) throws(ExitError) {
        for index in entries.indices {
            let (key, line) = (entries[index].key, entries[index].line)
            guard key.starts(with: old) else {
                let text =
                    "\(PlanReport.text(key)) is not under \(PlanReport.text(old)), which --prefix replaces; --source-prefix leaves such keys out"
                throw ExportScanner.fault(name, line: line, text)
            }
            entries[index].key = new + key[old.count...]
            if entries[index].key.isEmpty { throw ExportScanner.fault(name, line: line, "\(PlanReport.text(key)) would become an empty key") }
        }
    }
}
