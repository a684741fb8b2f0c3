import EtcdBase

/// Variables from a file, read as systemd reads `EnvironmentFile=` (systemd.exec(5)).
///
/// The program reads it itself, so that it can read it again while it runs. Beyond systemd it accepts a byte order mark, `export`
/// before a name, and quotes anywhere in a list of URLs. Warnings name lines and variables but never values, which may be secrets.
struct EnvironmentFile {
    /// Each name once, with its last value.
    private(set) var variables: [String: String] = [:]
    /// The file and line of each variable whose value ends in what a shell takes for a comment.
    private(set) var commentPlaces: [String: String] = [:]
    private(set) var warnings: [String] = []
    /// Lines that look like settings in another syntax, such as `NAME: value` or `--flag`, and variables that are not the program's.
    private(set) var otherLines: [(name: String, text: String, place: String)] = []

    private let path: String
    private var rest: ArraySlice<UInt8>
    private var line = 1

    init(path: String) throws(UsageError) {
        let bytes = try SettingsFile.read(path, "environment file")
        // systemd and Compose, which read the same files, know no UTF-16.
        guard !bytes.contains(0) else { throw UsageError("the environment file \(path) has NUL bytes, as UTF-16 has; save it as UTF-8 text") }
        self.path = path
        rest = bytes.withoutByteOrderMark[...]
        while true {
            _ = take { $0.isBlank || $0.isLineEnd }
            guard let first = rest.first else { return }
            if first.isOne(of: "#;") { _ = take { !$0.isLineEnd } } else { try readAssignment() }
        }
    }

    private mutating func readAssignment() throws(UsageError) {
        let place = "the environment file \(path), line \(line)"
        var name = String(decoding: take { !$0.isLineEnd && !$0.isOne(of: "=") }, as: UTF8.self).withoutOuterWhitespace
        if name.hasPrefix("export ") { name = name.dropFirst(7).withoutOuterWhitespace }
        guard next(ifOneOf: "=") != nil else {
            // Packages divide their files by headings such as [Member].
            if !name.hasPrefix("[") { warnings.append("\(place) is ignored: expected NAME=value") }
            let words: [Substring] = name.split(maxSplits: 1) { $0 == ":" || $0.isWhitespace }
            if let first = words.first, !name.hasPrefix("[") { otherLines.append((String(first), String(words.dropFirst().first ?? "true"), place)) }
            return
        }
        let read = readValue(isURLList: name.hasSuffix("_URLS") || name == "ETCD_INITIAL_CLUSTER")
        if !name.hasPrefix("ETCD_") { noteOther(name, String(decoding: read.bytes, as: UTF8.self), place) }
        guard name.first?.isNumber == false, name.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "_") }) else {
            return warnings.append("\(place) is ignored: a name consists of letters, digits and underscores")
        }
        guard let value = String(validating: read.bytes, as: UTF8.self) else {
            throw UsageError("\(place): the value of \(name) is not UTF-8; save the file as UTF-8 text")
        }
        if let doubt = read.doubt, read.isUnclosed || name.hasPrefix("ETCD_") { warnings.append("\(place): \(name): \(doubt)") }
        variables[name] = value
        commentPlaces[name] = read.hasComment ? place : nil
    }

    /// The value may hold settings too, as in `DAEMON_ARGS="--flag"` or `Environment=ETCD_NAME=value`.
    private mutating func noteOther(_ name: String, _ value: String, _ place: String) {
        otherLines.append((name, value, place))
        for word in value.split(whereSeparator: \.isWhitespace) where word.hasPrefix("--") || word.hasPrefix("ETCD_") {
            let parts: [Substring] = word.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            otherLines.append((String(parts[0]), String(parts.dropFirst().first ?? "true"), place))
        }
    }

    // MARK: Values

    private struct Value {
        var bytes: [UInt8] = []
        var isUnclosed = false
        var hasComment: Bool = false
        /// Where a shell would read something else.
        var doubt: String?
    }

    /// Any number of quoted parts, with blanks between them dropped, and then unquoted text up to the end of the line.
    private mutating func readValue(isURLList: Bool) -> Value {
        var value = Value()
        _ = take { $0.isBlank }
        while let quote = next(ifOneOf: "'\"") {
            value.bytes += quote.isOne(of: "'") ? Array(take { $0 != quote }) : doubleQuoted()
            guard next() != nil else {
                return Value(bytes: value.bytes, isUnclosed: true, doubt: "the closing quote is missing, so the value is the rest of the file")
            }
            _ = take { $0.isBlank }
        }
        var tail = unquoted()
        if isURLList { tail.removeAll { $0.isOne(of: "'\"") } }
        value.hasComment = Self.hasComment(tail) || !value.bytes.isEmpty && tail.starts(with: "#".utf8)
        if value.hasComment {
            value.doubt = "the text from # on is part of the value; a comment needs a line of its own"
        } else if tail.contains(where: { $0.isOne(of: "'\"") }), !tail.starts(with: "{".utf8) {
            value.doubt = "quotes inside the value are part of it; put them around the whole value"
        }
        value.bytes += tail
        return value
    }

    static func hasComment(_ unquoted: [UInt8]) -> Bool { zip(unquoted, unquoted.dropFirst()).contains { $0.isBlank && $1.isOne(of: "#") } }

    /// Up to the closing quote. A backslash escapes only what is special to a shell there, and joins lines.
    private mutating func doubleQuoted() -> [UInt8] {
        var bytes: [UInt8] = []
        while true {
            bytes += take { !$0.isOne(of: "\"\\") }
            guard let backslash = next(ifOneOf: "\\"), let escaped = next() else { return bytes }
            if escaped.isOne(of: "\"\\`$") { bytes.append(escaped) } else if !escaped.isOne(of: "\n") { bytes += [backslash, escaped] }
        }
    }

    /// Up to the end of the line, without trailing blanks. A backslash escapes any character, and joins lines.
    private mutating func unquoted() -> [UInt8] {
        var bytes: [UInt8] = []
        while true {
            var part = take { !$0.isLineEnd && !$0.isOne(of: "\\") }
            guard next(ifOneOf: "\\") != nil else {
                while part.last?.isBlank == true { part.removeLast() }
                return bytes + part
            }
            bytes += part
            if let escaped = next(), !escaped.isLineEnd { bytes.append(escaped) }
        }
    }

    // MARK: Bytes

    private mutating func next() -> UInt8? {
        guard let byte = rest.popFirst() else { return nil }
        if byte.isLineEnd, !(byte.isOne(of: "\r") && rest.starts(with: "\n".utf8)) { line += 1 }
        return byte
    }

    private mutating func next(ifOneOf characters: String) -> UInt8? { rest.first?.isOne(of: characters) == true ? next() : nil }

    private mutating func take(while matches: (UInt8) -> Bool) -> ArraySlice<UInt8> {
        let taken = rest.prefix(while: matches)
        for _ in taken { _ = next() }
        return taken
    }
}

extension UInt8 {
    fileprivate var isBlank: Bool { self == UInt8(ascii: " ") || self == UInt8(ascii: "\t") }
    fileprivate var isLineEnd: Bool { self == UInt8(ascii: "\n") || self == UInt8(ascii: "\r") }
    fileprivate func isOne(of characters: String) -> Bool { characters.utf8.contains(self) }
}
