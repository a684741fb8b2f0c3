/// The encoding of a text file. It is UTF-8, unless a byte order mark selects UTF-16, which PowerShell writes.
package enum TextEncoding: CaseIterable, Sendable {
    case markedUTF8, littleEndian, bigEndian, utf8

    package struct Fault: Error, CustomStringConvertible {
        /// The text up to the fault, which tells its line.
        package let before: [UInt8]

        package var description: String { "the file has NUL bytes or invalid UTF-16; save it as UTF-8 text" }
    }

    /// `head` has the file's first three bytes, or more.
    package init(of head: [UInt8]) { self = Self.allCases.first { head.starts(with: $0.mark) } ?? .utf8 }

    package var mark: [UInt8] {
        switch self {
        case .markedUTF8: [0xEF, 0xBB, 0xBF]
        case .littleEndian: [0xFF, 0xFE]
        case .bigEndian: [0xFE, 0xFF]
        case .utf8: []
        }
    }

    package var isUTF16: Bool { self == .littleEndian || self == .bigEndian }

    package static func utf8(ofFile file: [UInt8]) throws(Fault) -> [UInt8] {
        let encoding: TextEncoding = .init(of: file)
        return try encoding.utf8(of: Array(file.dropFirst(encoding.mark.count)))
    }

    /// Whole characters from behind the mark. The reader validates the UTF-8 that it uses, so that a comment may be in another encoding.
    package func utf8(of bytes: [UInt8]) throws(Fault) -> [UInt8] {
        var (text, isDamaged): ([UInt8], Bool) = (isUTF16 ? [] : bytes, false)
        if isUTF16 {
            let high: Int = self == .littleEndian ? 1 : 0
            let units = (0..<bytes.count / 2).lazy.map { UInt16(bytes[2 * $0 + high]) << 8 | UInt16(bytes[2 * $0 + 1 - high]) }
            isDamaged = transcode(units.makeIterator(), from: UTF16.self, to: UTF8.self, stoppingOnError: true) { text.append($0) }
        }
        if let zero = text.rawSpan.position(of: 0) { throw Fault(before: Array(text[..<zero])) }
        guard !isDamaged, !isUTF16 || bytes.count.isMultiple(of: 2) else { throw Fault(before: text) }
        return text
    }
}

extension [UInt8] {
    /// For bytes that are not a text file, but may have been pasted from one.
    package var withoutByteOrderMark: [UInt8] { starts(with: TextEncoding.markedUTF8.mark) ? Array(dropFirst(3)) : self }
}
