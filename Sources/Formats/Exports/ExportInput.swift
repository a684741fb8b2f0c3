import CommandLine
import EtcdBase

/// The pieces of a text file as UTF-8 without a byte order mark.
struct ExportInput {
    /// The next bytes; empty at the end, and only there.
    typealias Source = () throws(ExitError) -> [UInt8]

    private let source: Source
    private var encoding: TextEncoding?
    private var pending: [UInt8] = []
    private var isAtEnd = false
    /// It is reported after the text before it.
    private var damage: String?

    init(_ source: @escaping Source) { self.source = source }

    /// Empty at the end, and only there. `fault` adds the place to a message.
    mutating func next(fault: (String) -> ExitError) throws(ExitError) -> [UInt8] {
        while !isAtEnd, damage == nil {
            let piece = try source()
            isAtEnd = piece.isEmpty
            pending += piece
            guard pending.count >= 3 || isAtEnd else { continue }
            let found: TextEncoding = encoding ?? TextEncoding(of: pending)
            if encoding == nil { pending.removeFirst(found.mark.count) }
            encoding = found
            // A character that is not complete waits for the next piece.
            var count: Int = found.isUTF16 && !isAtEnd ? pending.count & ~1 : pending.count
            if found.isUTF16, !isAtEnd, count > 0, pending[count - (found == .littleEndian ? 1 : 2)] & 0xFC == 0xD8 { count -= 2 }
            let whole: [UInt8] = Array(pending[..<count])
            pending.removeFirst(count)
            do { if !whole.isEmpty { return try found.utf8(of: whole) } } catch {
                damage = error.description
                if !error.before.isEmpty { return error.before }
            }
        }
        if let damage { throw fault(damage) }
        return []
    }
}
