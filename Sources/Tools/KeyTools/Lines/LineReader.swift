import CommandLine
import EtcdBase
import TextFormats

/// Standard input line by line, as `ByteText`.
package struct LineReader {
    private var held: [UInt8] = []
    /// The lines before this place have been taken.
    private var start: Int = 0
    private var isAtEnd = false

    package init() {}

    /// The next line without its line feed; nil at the end of the input. Text after the last line feed is no line.
    package mutating func next() throws(ExitError) -> String? {
        var searched: Int = start
        while true {
            if let length = held.rawSpan._extracting(unchecked: searched, count: held.count - searched).position(of: UInt8(ascii: "\n")) {
                defer { start = searched + length + 1 }
                return ByteText.text(Array(held[start..<searched + length]))
            }
            dropTaken()
            searched = held.count
            if isAtEnd { return nil }
            try readMore()
        }
    }

    private mutating func dropTaken() { held.removeFirst(exchange(&start, with: 0)) }

    /// Takes the text after the last line feed, once `next` has reported the end of the input. Returns nil if there is none.
    package mutating func takeUnterminatedLine() -> String? { held.isEmpty ? nil : ByteText.text(exchange(&held, with: [])) }

    /// The beginning of the text that follows, besides white space. A person at a terminal is not asked for more, and a writer that keeps its
    /// pipe open is given only a moment.
    package mutating func leftover() throws(ExitError) -> [UInt8]? {
        dropTaken()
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
