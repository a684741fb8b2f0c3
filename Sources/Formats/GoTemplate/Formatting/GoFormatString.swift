/// Reads the format of `printf`, and gives each verb its argument. As in Go, a mistake is no error: it shows in the text.
package struct GoFormatString {
    /// Go's limit on a width or a precision.
    private static let numberMax = 1_000_000

    private let format: [UInt8]
    private let arguments: [GoValue]
    private var formatter = GoFormatter()
    private var position = 0
    private var nextArgument = 0
    /// Once the format has an index such as `[2]`, unused arguments are no mistake.
    private var hasIndexes = false
    private var hasBadIndex = false

    private init(_ format: [UInt8], _ arguments: [GoValue]) { (self.format, self.arguments) = (format, arguments) }

    package static func format(_ format: [UInt8], _ arguments: [GoValue]) -> [UInt8] {
        var reader = GoFormatString(format, arguments)
        while reader.position < format.count, !reader.formatter.isFull {
            let percent = format[reader.position...].firstIndex(of: UInt8(ascii: "%")) ?? format.count
            reader.formatter.output += format[reader.position..<percent]
            reader.position = percent
            if reader.skip("%") { reader.readDirective() }
        }
        reader.reportUnused()
        return reader.formatter.output
    }

    private mutating func skip(_ character: Unicode.Scalar) -> Bool {
        guard position < format.count, Unicode.Scalar(format[position]) == character else { return false }
        position += 1
        return true
    }

    private mutating func readDirective() {
        hasBadIndex = false
        readFlags()
        var followsIndex = readWidth()
        if position + 1 < format.count, skip(".") {
            if followsIndex { hasBadIndex = true }
            followsIndex = readPrecision()
        }
        if !followsIndex { _ = readIndex() }
        guard position < format.count else { return formatter.write("%!(NOVERB)") }
        let (verb, length) = GoRunes.decode(format, at: position)
        position += length
        apply(verb)
    }

    private mutating func apply(_ verb: Unicode.Scalar) {
        if verb == "%" { return formatter.write("%") }
        if hasBadIndex { return formatter.write("%!\(verb)(BADINDEX)") }
        guard nextArgument < arguments.count else { return formatter.write("%!\(verb)(MISSING)") }
        if verb == "v" {
            (formatter.flags.isGoSyntax, formatter.flags.sharp) = (formatter.flags.sharp, false)
            (formatter.flags.namesFields, formatter.flags.plus) = (formatter.flags.plus, false)
        }
        formatter.argument(arguments[nextArgument], verb)
        nextArgument += 1
    }

    private mutating func readFlags() {
        let start = position
        while position < format.count, "#0+- ".utf8.contains(format[position]) { position += 1 }
        let given = format[start..<position]
        func has(_ flag: Unicode.Scalar) -> Bool { given.contains(UInt8(ascii: flag)) }
        formatter.flags = GoFormatter.Flags(plus: has("+"), minus: has("-"), sharp: has("#"), space: has(" "), zero: has("0") && !has("-"))
    }

    /// True if an index came last, which then belongs to the verb.
    private mutating func readWidth() -> Bool {
        let hasIndex = readIndex()
        guard skip("*") else {
            formatter.flags.width = readNumber()
            if hasIndex, formatter.flags.width != nil { hasBadIndex = true }
            return hasIndex
        }
        let width = takeNumber()
        formatter.flags.width = width.map(abs)
        if width == nil { formatter.write("%!(BADWIDTH)") }
        if width ?? 0 < 0 { (formatter.flags.minus, formatter.flags.zero) = (true, false) }
        return false
    }

    /// Returns what `readWidth` does.
    private mutating func readPrecision() -> Bool {
        let hasIndex = readIndex()
        guard skip("*") else {
            formatter.flags.precision = readNumber() ?? 0
            return hasIndex
        }
        formatter.flags.precision = takeNumber().flatMap { $0 < 0 ? nil : $0 }
        if formatter.flags.precision == nil { formatter.write("%!(BADPREC)") }
        return false
    }

    /// Too large a number takes the rest of the format with it.
    private mutating func readNumber() -> Int? {
        var number: Int?
        while position < format.count, case let digit = Int(format[position]) - 48, (0...9).contains(digit) {
            guard number ?? 0 <= Self.numberMax else {
                position = format.count
                return nil
            }
            number = (number ?? 0) * 10 + digit
            position += 1
        }
        return number
    }

    /// The argument for a `*`.
    private mutating func takeNumber() -> Int? {
        guard nextArgument < arguments.count else { return nil }
        nextArgument += 1
        return arguments[nextArgument - 1].asInteger.flatMap { $0.magnitude <= Self.numberMax ? $0 : nil }
    }

    /// True if a number in brackets comes next, even one for which there is no argument.
    private mutating func readIndex() -> Bool {
        guard skip("[") else { return false }
        hasIndexes = true
        var index: Int?
        if position + 2 <= format.count, let close = format[position...].firstIndex(of: UInt8(ascii: "]")) {
            index = readNumber()
            if position != close { index = nil }
            position = close + 1
        }
        if let index, arguments.indices.contains(index - 1) { nextArgument = index - 1 } else { hasBadIndex = true }
        return index != nil
    }

    private mutating func reportUnused() {
        guard !hasIndexes, nextArgument < arguments.count else { return }
        formatter.flags = GoFormatter.Flags()
        for index in nextArgument..<arguments.count {
            formatter.write(index == nextArgument ? "%!(EXTRA " : ", ")
            if !arguments[index].isAbsent { formatter.write(arguments[index].typeName + "=") }
            formatter.argument(arguments[index], "v")
        }
        formatter.write(")")
    }
}
