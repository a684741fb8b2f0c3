import EtcdBase

/// A position in the text of a TOML file, and the reading of what lies between keys and values. All line ends are LF by now.
struct TOMLScanner {
    let text: [UInt8]
    private(set) var offset = 0
    private(set) var line = 1

    /// Takes UTF-8 with or without a byte order mark and UTF-16 with one, and lines that end in LF, CR LF or CR.
    init(_ file: [UInt8]) throws(TOMLError) {
        var (bytes, fault): ([UInt8], String?) = ([], nil)
        do { bytes = try TextEncoding.utf8(ofFile: file) } catch { (bytes, fault) = (error.before, error.description) }
        text = bytes.indices.compactMap { bytes[$0] == 0x0D ? 0x0A : bytes[$0] == 0x0A && $0 > 0 && bytes[$0 - 1] == 0x0D ? nil : bytes[$0] }
        if let fault { throw error(fault, at: text.count) }
    }

    /// The next byte, as a character so that it can be compared with literals.
    var next: Unicode.Scalar? { offset < text.count ? Unicode.Scalar(text[offset]) : nil }

    var isAtLineEnd: Bool { next == nil || next == "\n" }

    func isAt(_ word: String) -> Bool { text[offset...].starts(with: word.utf8) }

    mutating func advance() {
        if next == "\n" { line += 1 }
        offset += 1
    }

    mutating func skip(_ word: String) -> Bool {
        guard isAt(word) else { return false }
        for _ in word.utf8 { advance() }
        return true
    }

    @discardableResult
    mutating func take(while belongs: (Unicode.Scalar) -> Bool) -> ArraySlice<UInt8> {
        let start = offset
        while let next, belongs(next) { advance() }
        return text[start..<offset]
    }

    mutating func skipSpaces() { take { $0 == " " || $0 == "\t" } }

    /// A comment may be in any encoding, as for confd 0.16.
    mutating func skipSpacesAndComment() {
        skipSpaces()
        if next == "#" { take { $0 != "\n" } }
    }

    mutating func skipBlankLines() {
        repeat { skipSpacesAndComment() } while skip("\n")
    }

    func error(_ message: String, at place: Int? = nil) -> TOMLError {
        let lines = text[..<(place ?? offset)].split(separator: 0x0A, omittingEmptySubsequences: false)
        return TOMLError(line: lines.count, column: 1 + lines[lines.count - 1].count { !UTF8.isContinuation($0) }, message: message)
    }

    /// The error for what comes next. Characters that come from word processors and web pages get a message of their own, as they are hard to see.
    func unexpected(_ message: String) -> TOMLError {
        if ["“", "”", "„", "‘", "’", "‚", "«", "»"].contains(where: isAt) {
            return error("this is a typographic quotation mark; replace it with a straight one (\")")
        }
        if ["\u{A0}", "\u{200B}", "\u{202F}", "\u{3000}", "\u{FEFF}"].contains(where: isAt) {
            return error("this is a non-breaking or invisible space; remove it or replace it with an ordinary space")
        }
        return error(message)
    }
}
