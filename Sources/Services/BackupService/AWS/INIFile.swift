import CommandLine
import EtcdBase

/// The sections of a file of Amazon's tools, read as Python's `configparser` does for botocore. Pure functions.
///
/// Beyond botocore, it takes a byte order mark, UTF-16, and repeated sections and keys, of which the last one counts. Like Amazon's SDK for Go, it
/// drops quotes around a value and a comment after it, but only where they cannot be part of the value. Messages never quote a line, since it may
/// hold a secret.
struct INIFile {
    struct Entry {
        var text: String
        /// The indented `key = value` lines below a key without a value, as in `s3 =`.
        var nested: [String: Setting] = [:]
        /// File and line.
        var origin: String
    }

    /// Keys are in lower case.
    typealias Section = [String: Entry]

    /// In the order of the file. Each has inherited the keys of `[DEFAULT]`.
    private(set) var sections: [(name: String, entries: Section)] = []

    init() {}

    init(_ bytes: [UInt8], path: String) throws(BackupFailure) {
        var names: [String] = []
        var found: [String: Section] = [:]
        var section: String?
        var last: (key: String, indentation: Int)?
        let text: [UInt8]
        do { text = try TextEncoding.utf8(ofFile: bytes) } catch { throw BackupFailure(.storage, "\(path): \(error)") }
        let lines = String(decoding: text, as: UTF8.self).split(omittingEmptySubsequences: false) { $0 == "\n" || $0 == "\r" || $0 == "\r\n" }
        for (index, raw) in lines.enumerated() {
            let line = raw.withoutOuterWhitespace
            guard let first = line.first, first != "#", first != ";" else { continue }
            let origin = "\(path), line \(index + 1)"
            let indentation = raw.prefix(while: \.isWhitespace).count
            if let section, let last, indentation > last.indentation, let isNested = found[section]?[last.key]?.text.isEmpty,
                isNested || Self.mayContinue(last.key, with: line)
            {
                try found[section]?[last.key]?.append(line, origin)
            } else if let name = Self.heading(line) {
                if found[name] == nil {
                    found[name] = [:]
                    names.append(name)
                }
                (section, last) = (name, nil)
            } else if let (key, value) = Self.pair(line), first != "[" {
                guard let section else { throw BackupFailure(.storage, "\(origin): a setting is outside any section; write [default] above it") }
                found[section]?[key] = Entry(text: value, origin: origin)
                last = (key, indentation)
            } else {
                throw BackupFailure(.storage, "\(origin): expected [section], key = value, or a comment that begins with #")
            }
        }
        let inherited = found["DEFAULT"] ?? [:]
        sections = names.filter { $0 != "DEFAULT" }.map { ($0, (found[$0] ?? [:]).merging(inherited) { own, _ in own }) }
    }

    func section(_ name: String) -> Section? { sections.first { $0.name == name }?.entries }

    /// Credentials have one line each, so uneven indentation around them is no continuation.
    private static func mayContinue(_ key: String, with line: String) -> Bool {
        !key.hasPrefix("aws_") && !line.lowercased().hasPrefix("aws_") && heading(line) == nil
    }

    /// What follows the closing bracket is ignored.
    private static func heading(_ line: String) -> String? {
        guard line.hasPrefix("["), let end = line.firstIndex(of: "]") else { return nil }
        return line[..<end].dropFirst().withoutOuterWhitespace
    }

    fileprivate static func pair(_ line: String) -> (key: String, value: String)? {
        guard let mark = line.firstIndex(where: { $0 == "=" || $0 == ":" }), mark != line.startIndex else { return nil }
        let (key, value) = (line[..<mark].withoutOuterWhitespace.lowercased(), line[mark...].dropFirst())
        guard !freeTextKeys.contains(key) else { return (key, value.withoutOuterWhitespace) }
        let comment = zip(value.indices, value.dropFirst()).first { value[$0].isWhitespace && ($1 == "#" || $1 == ";") }?.0
        let text = value[..<(comment ?? value.endIndex)].withoutOuterWhitespace
        let isQuoted = text.count > 1 && text.first == text.last && (text.first == "\"" || text.first == "'")
        return (key, isQuoted ? String(text.dropFirst().dropLast()) : text)
    }

    private static let freeTextKeys: Set = ["aws_secret_access_key", "credential_process", "web_identity_token_file", "ca_bundle"]
}

extension INIFile.Entry {
    fileprivate mutating func append(_ line: String, _ origin: String) throws(BackupFailure) {
        guard text.isEmpty else { return text += "\n" + line }
        guard let (key, value) = INIFile.pair(line) else {
            throw BackupFailure(.storage, "\(origin): expected key = value below a key without a value; write a value on the line of its key")
        }
        nested[key] = Setting(value, from: "\(key) (\(origin))")
    }
}
