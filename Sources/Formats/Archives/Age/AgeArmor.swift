import EtcdBase

/// Reads what `age --armor` writes (c2sp.org/age, "ASCII armor"). It also takes a byte order mark, and white space around every line, which the
/// format refuses: the content is authenticated anyway.
enum AgeArmor {
    private static let first = Array("-----BEGIN AGE ENCRYPTED FILE-----".utf8)
    private static let last = Array("-----END AGE ENCRYPTED FILE-----".utf8)
    private static let lineBytesMax = 1024
    private static let blankLinesMax = 100

    static func begins(_ head: [UInt8]) -> Bool {
        head.withoutByteOrderMark.drop(while: isBlank).starts(with: first)
    }

    /// Requires that the input `begins` with armor.
    static func decoding(_ input: ArchiveStream) throws(ArchiveError) -> ArchiveStream {
        while try !input.isAtEnd(), try !input.line(bytesMax: lineBytesMax).contains(first[0]) {}
        var isDone = false
        return ArchiveStream(name: input.name) { () throws(ArchiveError) in
            guard !isDone else { return nil }
            if let bytes = try input.wholeLines(decodedBy: plainLines) { return bytes }
            var digits: [UInt8] = []
            while !isDone, digits.count < ArchiveStream.pieceBytes {
                let line = try line(input)
                isDone = line.first == last[0] && line.elementsEqual(last)
                if !isDone { digits += line }
            }
            if isDone, try input.rest(bytesMax: lineBytesMax)?.allSatisfy(isBlank) != true { throw input.damaged("other text follows its armor") }
            guard digits.count.isMultiple(of: 4), let bytes = Base64.decode(digits) else { throw input.damaged("its armor is not base64") }
            return bytes
        }
    }

    /// Nearly all of a long file is lines of digits alone, which need not be read one by one. Nil if the text has anything else, or ends in the
    /// middle of a group of digits.
    private static func plainLines(_ text: RawSpan) -> [UInt8]? {
        guard let bytes = Base64.decode(text, ignoresLineEnds: true), !bytes.isEmpty, bytes.count.isMultiple(of: 3) else { return nil }
        return bytes
    }

    private static func line(_ input: ArchiveStream) throws(ArchiveError) -> ArraySlice<UInt8> {
        for _ in 0..<blankLinesMax {
            var line = try input.line(bytesMax: lineBytesMax)[...]
            guard !line.isEmpty else { throw input.truncated() }
            while line.last.map(isBlank) == true { line.removeLast() }
            if !line.isEmpty { return line.drop(while: isBlank) }
        }
        throw input.damaged("its armor has \(blankLinesMax) empty lines in a row")
    }

    private static func isBlank(_ byte: UInt8) -> Bool { byte == 0x20 || byte == 0x0A || byte == 0x0D || byte == 0x09 }
}
