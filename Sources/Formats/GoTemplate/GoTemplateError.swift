/// A template that cannot be parsed or executed. The message may quote the template, but never the data, which can be secret.
package struct GoTemplateError: Error, CustomStringConvertible {
    package let description: String

    /// Lines and columns count from 1, and columns count characters.
    init(_ message: String, file: String, source: [UInt8], offset: Int) {
        let before = source[..<min(offset, source.count)]
        let lineStart = before.lastIndex(of: UInt8(ascii: "\n")).map { $0 + 1 } ?? 0
        let line = before.count { $0 == UInt8(ascii: "\n") } + 1
        let column = GoRunes.count(Array(before[lineStart...])) + 1
        description = "\(file):\(line):\(column): \(message)"
    }
}

/// Why a function or an operation failed. The executor adds the place. The message must not contain an argument's value.
package struct GoFailure: Error {
    package let message: String

    package init(_ message: String) { self.message = message }
}

/// A failure at a byte of the source. `GoProgram` and `GoExecutor` turn the offset into a line and a column.
struct PlacedFailure: Error {
    let message: String
    let offset: Int

    init(_ message: String, at offset: Int) {
        self.message = message
        self.offset = offset
    }
}
