import CommandLine

/// Standard input line by line, as `ByteText`.
struct LineReader {
    private var held: [UInt8] = []
    private var isAtEnd = false

    init() {}

    /// The next line without its line feed; nil at the end of the input. Text after the last line feed is no line.
    mutating func next() throws(ExitError) -> String? {
        while true {
            if let end = held.firstIndex(of: UInt8(ascii: "\n")) {
                let line = ByteText.text(Array(held[..<end]))
                held.removeSubrange(...end)
                return line
            }
            if isAtEnd { return nil }
            try readMore()
        }
    }

    /// Takes the text after the last line feed, once `next` has reported the end of the input. Returns nil if there is none.
    mutating func takeUnterminatedLine() -> String? { held.isEmpty ? nil : ByteText.text(exchange(&held, with: [])) }

    /// The beginning of the text that follows, besides white space. A person at a terminal is not asked for more, and a writer that keeps its
    /// pipe open is given only a moment.
    mutating func leftover() throws(ExitError) -> [UInt8]? {
        while Words.trimmed(ByteText.text(held)).isEmpty, !isAtEnd, !StandardStreams.isTerminal(0), StandardStreams.hasInput(withinMilliseconds: 100)
        {
            held = []
            try readMore()
        }
        let text = ByteText.bytes(Words.trimmed(ByteText.text(held))).prefix { $0 != UInt8(ascii: "\n") }
        return text.isEmpty ? nil : Array(text.prefix(100))
    }

    private mutating func readMore() throws(ExitError) {
        let piece = try StandardStreams.readPiece()
        isAtEnd = piece.isEmpty
        held += piece
    }
}
