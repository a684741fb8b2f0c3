package indirect enum TOMLValue: Sendable, Equatable {
    case string(String)
    case integer(Int64)
    case float(Double)
    case boolean(Bool)
    /// A date, a time or both, as the file has it.
    case dateTime(String)
    case array([TOMLValue])
    case table(TOMLTable)
}

package struct TOMLTable: Sendable, Equatable {
    package struct Entry: Sendable, Equatable {
        package let key: String
        package var value: TOMLValue
        /// Where the key first appears, counted from 1.
        package let line: Int

        package init(key: String, value: TOMLValue, line: Int) {
            self.key = key
            self.value = value
            self.line = line
        }
    }

    /// In the order of the file.
    package var entries: [Entry]

    package init(entries: [Entry] = []) { self.entries = entries }

    package subscript(key: String) -> TOMLValue? { entries.first { $0.key.utf8.elementsEqual(key.utf8) }?.value }
}

/// A mistake in a file. The message never quotes a value, which may be a password.
package struct TOMLError: Error, Equatable, CustomStringConvertible {
    package let line: Int
    /// In characters, counted from 1.
    package let column: Int
    package let message: String

    package var description: String { "line \(line), column \(column): \(message)" }
}
