import CommandLine

/// The pieces of a text file as UTF-8 without a byte order mark. Decides by the first bytes whether the file is UTF-16, which PowerShell writes.
struct ExportInput {
    /// The next bytes; empty at the end, and only there.
    typealias Source = () throws(ExitError) -> [UInt8]

    private enum Encoding { case undecided, utf8, littleEndian, bigEndian }

    /// Stands for bytes that are not UTF-16. It is not UTF-8 either, so that the reader reports it with its line.
    private static let invalid: UInt8 = 0xFF

    private let source: Source
    private var encoding = Encoding.undecided
    private var pending: [UInt8] = []
    private var isAtEnd = false

    init(_ source: @escaping Source) { self.source = source }

    /// Empty at the end, and only there.
    mutating func next() throws(ExitError) -> [UInt8] {
        while !isAtEnd {
            let piece = try source()
            isAtEnd = piece.isEmpty
            pending += piece
            if encoding == .undecided {
                guard pending.count >= 3 || isAtEnd else { continue }
                decide()
            }
            let text = encoding == .utf8 ? takeAll() : takeUTF16()
            if !text.isEmpty { return text }
        }
        return []
    }

    private mutating func decide() {
        let marks: [([UInt8], Encoding)] = [([0xEF, 0xBB, 0xBF], .utf8), ([0xFF, 0xFE], .littleEndian), ([0xFE, 0xFF], .bigEndian)]
        if let (mark, marked) = marks.first(where: { pending.starts(with: $0.0) }) {
            pending.removeFirst(mark.count)
            encoding = marked
        } else {
            // The first character is ASCII.
            encoding = pending.count < 2 ? .utf8 : pending[0] == 0 ? .bigEndian : pending[1] == 0 ? .littleEndian : .utf8
        }
    }

    private mutating func takeAll() -> [UInt8] {
        defer { pending = [] }
        return pending
    }

    /// Leaves a character that is not complete for the next piece.
    private mutating func takeUTF16() -> [UInt8] {
        var (text, position) = ([UInt8](), 0)
        while var value = unit(at: position) {
            if value >> 10 == 0x36 {
                guard let low = unit(at: position + 2) else { break }
                if low >> 10 == 0x37 { (value, position) = (0x10000 + (value & 0x3FF) << 10 + (low & 0x3FF), position + 2) }
            }
            position += 2
            if value < 0x80 { text.append(UInt8(value)) } else { text += Unicode.Scalar(value).map { Array($0.utf8) } ?? [Self.invalid] }
        }
        pending.removeFirst(position)
        return isAtEnd && !pending.isEmpty ? text + [Self.invalid] : text
    }

    private func unit(at position: Int) -> UInt32? {
        guard position + 1 < pending.count else { return nil }
        let (first, second) = (UInt32(pending[position]), UInt32(pending[position + 1]))
        return encoding == .bigEndian ? first << 8 | second : second << 8 | first
    }
}
