import CommandLine
import EtcdBase
import TextFormats

/// The content of an export, or of the output of `etcdctl get -w json` or `consul kv export`. Decides whether a file is valid; all of it is checked
/// before any is used. Unknown fields of an export are refused, because a misspelt one would lose a value.
package struct ExportFile {
    package struct Entry {
        package var key: [UInt8] = []
        package var value: [UInt8] = []
        package var lease: Int64 = 0
        /// Only a get names it.
        package var modRevision: Int64 = 0
        package let line: Int
    }

    package enum Origin { case export, get, consul }

    /// In ascending order of their keys, which all differ.
    package private(set) var entries: [Entry] = []
    package private(set) var origin = Origin.export
    /// The prefix that was exported; nil if the file does not say.
    package private(set) var prefix: [UInt8]?
    /// From the header of a get; the ID is decimal or hexadecimal.
    package private(set) var revision: Int64 = 0
    package private(set) var clusterID = ""
    /// It is the answer to a get that has left out some keys.
    package private(set) var isPartial = false
    /// What the file lacks, or has and a cluster cannot keep.
    package private(set) var warnings: [String] = []

    private var fields: Set<String> = []
    private var hasValues = false
    private var statedCount = 0
    private var flaggedKeys: [[UInt8]] = []

    package var keys: LazyMapSequence<[Entry], [UInt8]> { entries.lazy.map(\.key) }
    package var mayLackValues: Bool { origin == .get && !hasValues }
    /// A program has written it without naming a prefix. A list that a person has written says which keys are wanted.
    package var mayBePartial: Bool { prefix == nil && (origin != .export || fields.contains("revision")) }

    /// Why a file for which `mayLackValues` holds is refused, unless a cluster's history confirms its empty values.
    package func lackOfValues(name: String) -> ExitError {
        ExportScanner.fault(name, line: entries.first?.line ?? 1, "no key has a value, as after `get --keys-only`; use `etcdctl export`")
    }

    /// `source` returns the next bytes of the file, and none only at its end.
    package init(name: String, _ source: @escaping () throws(ExitError) -> [UInt8]) throws(ExitError) {
        var scanner = ExportScanner(name: name, source)
        guard let first = try scanner.upcoming() else { throw scanner.fault("the file is empty; export or copy it again") }
        if first == UInt8(ascii: "[") {
            origin = .consul
            try scanner.list { scanner throws(ExitError) in try readEntryOfConsul(&scanner) }
        } else {
            try scanner.object(#"the { that begins an export, as in {"keys": [{"key": "a", "value": "b"}]}"#) { name, scanner throws(ExitError) in
                try read(field: name, &scanner)
            }
            if fields.contains("kvs") || fields.contains("header") { origin = .get }
        }
        guard try scanner.upcoming() == nil else {
            throw scanner.unexpected("the end of the file after the closing \(origin == .consul ? "]" : "}")")
        }
        guard fields.contains("keys") == (origin == .export) else {
            throw scanner.fault(#"expected either the "keys" of an export, or the "header" and "kvs" of `etcdctl get -w json`"#)
        }
        if statedCount > 0, entries.isEmpty {
            throw scanner.fault("the answer counts \(KeyText.count(statedCount)) and has none, as after `get --count-only`; use `etcdctl export`")
        }
        // A get counts the keys before it applies --limit and the filters of revisions.
        isPartial = isPartial || statedCount > entries.count
        try sort(scanner)
        if entries.isEmpty { warnings.append("\(name) has no keys") }
        if isPartial { warnings.append("\(name) is the answer to a get that left out keys: it has \(entries.count) of \(statedCount)") }
        if let key = flaggedKeys.first {
            warnings.append(
                "etcd cannot store the flags that Consul keeps with \(KeyText.count(flaggedKeys.count)) (first: \(KeyText.word(key)))")
        }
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
        case "header" where try scanner.upcoming() == UInt8(ascii: "{"):
            try scanner.object("") { name, scanner throws(ExitError) in
                switch name {
                case "cluster_id": clusterID = try scanner.word()
                case "revision": revision = Int64(try scanner.word()) ?? 0
                default: try scanner.skipValue()
                }
            }
        case "revision", "header": try scanner.skipValue()
        default: throw scanner.fault(#"unknown field \#(Self.quote(name)); an export has "etcd_export", "prefix", "revision" and "keys""#)
        }
    }

    /// A get writes all bytes as base64, and no field for an empty value. A lease is a decimal number, or with `--hex` 16 digits in quotes.
    /// The JSON gateway has decimal numbers in quotes, but so are its revisions.
    private mutating func readEntry(ofGet: Bool, _ scanner: inout ExportScanner) throws(ExitError) {
        _ = try scanner.upcoming()
        let line = scanner.line
        var (key, value, lease): ([UInt8]?, [UInt8]?, (word: String, isQuoted: Bool)?) = (nil, nil, nil)
        var (modRevision, quotesNumbers) = (Int64(0), false)
        try scanner.object(#"an entry such as {"key": "a", "value": "b"}, or ]"#) { name, scanner throws(ExitError) in
            let isQuoted = try scanner.upcoming() == UInt8(ascii: "\"")
            switch name {
            case "key" where key == nil, "key_base64" where key == nil: key = try Self.bytes(name, isBase64: ofGet || name != "key", &scanner)
            case "value" where value == nil, "value_base64" where value == nil:
                value = try Self.bytes(name, isBase64: ofGet || name != "value", &scanner)
            case "lease" where lease == nil: lease = (try scanner.word(), isQuoted)
            case "key", "key_base64", "value", "value_base64", "lease": throw scanner.fault("the entry has a second \(Self.quote(name))")
            case "mod_revision" where ofGet: (modRevision, quotesNumbers) = (Int64(try scanner.word()) ?? 0, isQuoted)
            case "create_revision" where ofGet, "version" where ofGet: try scanner.skipValue()
            default:
                throw scanner.fault(
                    #"unknown field \#(Self.quote(name)); an entry has "key" or "key_base64", "value" or "value_base64", and "lease""#)
            }
        }
        guard let key, !key.isEmpty else { throw scanner.fault(#"the entry has no "key", or an empty one"#, line: line) }
        guard value != nil || ofGet else { throw scanner.fault(#"\#(KeyText.word(key)) has no "value"; write "" for an empty one"#, line: line) }
        hasValues = hasValues || value != nil
        let word = lease?.word ?? ""
        let isHex = !ofGet || lease?.isQuoted == true && !quotesNumbers && word.utf8.count == 16
        let bits = ofGet && isHex ? UInt64(word, radix: 16).map(Int64.init(bitPattern:)) : nil
        guard let id = word.isEmpty || word == "null" ? 0 : bits ?? Int64(word, radix: isHex ? 16 : 10) else {
            throw scanner.fault(#"\#(Self.quote(word)) is not the ID of a lease; correct it, or remove the field "lease""#, line: line)
        }
        entries.append(Entry(key: key, value: value ?? [], lease: id, modRevision: modRevision, line: line))
    }

    /// Consul writes the key as text and the value as base64. Only its "flags" tell this from the "keys" of an export, whose values are text.
    private mutating func readEntryOfConsul(_ scanner: inout ExportScanner) throws(ExitError) {
        _ = try scanner.upcoming()
        let line = scanner.line
        let expected = #"a list is read as the output of `consul kv export`, whose entries have one "key", "flags" and "value" each"#
        var (key, text, flags): ([UInt8]?, [UInt8]?, String?) = (nil, nil, nil)
        try scanner.object(#"an entry such as {"key": "a", "flags": 0, "value": "Yg=="}, or ]"#) { name, scanner throws(ExitError) in
            switch name {
            case "key" where key == nil: key = try Self.bytes(name, isBase64: false, &scanner)
            case "value" where text == nil: text = try Self.bytes(name, isBase64: false, &scanner)
            case "flags" where flags == nil: flags = try scanner.word()
            case "namespace", "partition": try scanner.skipValue()
            default: throw scanner.fault("unexpected field \(Self.quote(name)); \(expected)")
            }
        }
        guard let key, !key.isEmpty, let text, let flags else {
            throw scanner.fault(#"\#(expected); put the entries of an export in {"keys": [ ]}"#, line: line)
        }
        guard let value = Base64.decode(text) else { throw scanner.fault("the value of \(KeyText.word(key)) is not valid base64", line: line) }
        if flags != "0" { flaggedKeys.append(key) }
        entries.append(Entry(key: key, value: value, line: line))
    }

    private static func bytes(_ name: String, isBase64: Bool, _ scanner: inout ExportScanner) throws(ExitError) -> [UInt8] {
        let text = try scanner.string("a text in double quotes for \(quote(name))")
        guard let bytes = isBase64 ? Base64.decode(text) : text else { throw scanner.fault("\(quote(name)) is not valid base64") }
        return bytes
    }

    private static func quote(_ word: String) -> String { GoText.quote(Array(word.utf8.prefix(60))) }

    private mutating func sort(_ scanner: ExportScanner) throws(ExitError) {
        // The sort is stable, so that of two equal keys the earlier comes first.
        entries.sort { $0.key.compare($1.key.rawSpan) < 0 }
        let repeats = entries.indices.dropFirst().filter { entries[$0].key == entries[$0 - 1].key }
        guard let first = repeats.first else { return }
        let named = repeats.prefix(10).map { "\(KeyText.word(entries[$0].key)) (lines \(entries[$0 - 1].line) and \(entries[$0].line))" }
        let rest = repeats.count > named.count ? " and \(repeats.count - named.count) more" : ""
        throw scanner.fault("duplicate key \(named.joined(separator: ", "))\(rest); keep one entry for each key", line: entries[first].line)
    }

    // MARK: Other prefixes

    /// Removes the entries that are not under `prefix`.
    mutating func keep(under prefix: [UInt8]) { entries.removeAll { !$0.key.starts(with: prefix) } }

    /// Replaces the prefix of each key, which keeps their order.
    mutating func move(from old: [UInt8], to new: [UInt8], name: String) throws(ExitError) {
        // Consul has an empty key for a folder, which would be left without a name.
        if origin == .consul, new.isEmpty { entries.removeAll { $0.key == old && $0.value.isEmpty } }
        for index in entries.indices {
            let (key, line) = (entries[index].key, entries[index].line)
            guard key.starts(with: old) else {
                let text =
                    "\(KeyText.word(key)) is not under \(KeyText.word(old)), which --prefix replaces; --source-prefix leaves such keys out"
                throw ExportScanner.fault(name, line: line, text)
            }
            entries[index].key = new + key[old.count...]
            if entries[index].key.isEmpty { throw ExportScanner.fault(name, line: line, "\(KeyText.word(key)) would become an empty key") }
        }
    }
}
