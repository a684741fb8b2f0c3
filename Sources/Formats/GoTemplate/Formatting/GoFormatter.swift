/// Prints values as Go's package fmt does. It stops adding once the text is past the limit, which the executor then reports.
/// Numbers and strings are in `GoFormatter+Scalars.swift`, and `GoFormatString` reads the format of `printf`.
package struct GoFormatter {
    /// What stands between `%` and the verb.
    struct Flags {
        var plus = false, minus = false, sharp = false, space = false, zero = false
        /// `%+v` and `%#v`, which do not mean what `+` and `#` mean for other verbs.
        var namesFields = false, isGoSyntax = false
        var width: Int?
        var precision: Int?
    }

    var output: [UInt8] = []
    var flags = Flags()
    /// The report of a wrong verb shows the bare value, without its method `String`.
    private var isReporting = false

    var isFull: Bool { output.count > TemplateLimits.textBytesMax }

    /// What an action prints.
    static func display(_ value: GoValue) -> [UInt8] {
        switch value {
        case .string(let bytes): bytes
        case .missing, .null: Array("<no value>".utf8)
        case .object(let object) where object.isPointer && object.text == nil: Array(print([value]).dropFirst())
        default: print([value])
        }
    }

    /// `fmt.Sprint`: a space stands between two operands when neither is a string.
    package static func print(_ values: [GoValue]) -> [UInt8] {
        var formatter = GoFormatter()
        var wantsSpace = false
        for value in values {
            let isString = if case .string = value { true } else { false }
            if wantsSpace, !isString { formatter.write(" ") }
            formatter.argument(value, "v")
            wantsSpace = !isString
        }
        return formatter.output
    }

    static func printLine(_ values: [GoValue]) -> [UInt8] {
        var formatter = GoFormatter()
        formatter.joined(values) { $0.argument($1, "v") }
        formatter.write("\n")
        return formatter.output
    }

    mutating func write(_ text: String) { output += text.utf8 }

    /// The width counts characters.
    mutating func pad(_ text: [UInt8], allowsZeros: Bool = true) {
        guard let width = flags.width else { return output += text }
        let filler = UInt8(ascii: flags.zero && allowsZeros ? "0" : " ")
        let padding = repeatElement(filler, count: max(0, width - GoRunes.count(text)))
        if !flags.minus { output += padding }
        output += text
        if flags.minus { output += padding }
    }

    mutating func pad(_ text: String, allowsZeros: Bool = true) { pad(Array(text.utf8), allowsZeros: allowsZeros) }

    mutating func argument(_ value: GoValue, _ verb: Unicode.Scalar) {
        if value.isAbsent { return verb == "v" || verb == "T" ? pad("<nil>") : write("%!\(verb)(<nil>)") }
        if verb == "T" { return _ = string(Array(value.typeName.utf8), "s") }
        if verb == "p" || verb == "w" { return reportWrongVerb(verb, value) }
        element(value, verb)
    }

    private mutating func reportWrongVerb(_ verb: Unicode.Scalar, _ value: GoValue) {
        write("%!\(verb)(\(value.typeName)=")
        isReporting = true
        element(value, "v")
        isReporting = false
        write(")")
    }

    /// The verb applies to each element of a list, a map or a struct.
    private mutating func element(_ value: GoValue, _ verb: Unicode.Scalar) {
        guard !isFull else { return }
        switch value {
        case .missing, .null: write(flags.isGoSyntax ? "interface {}(nil)" : "<nil>")
        case .list(let list): container(value, isNil: list.isNil, opening: "[", Array(list.elements)) { $0.element($1, verb) }
        case .map(let map):
            container(value, isNil: map.isNil, opening: "map[", map.sorted) { formatter, entry in
                formatter.element(.string(entry.key), verb)
                formatter.write(":")
                formatter.element(entry.value, verb)
            }
        case .object(let object) where object.text == nil: structure(object, verb)
        default: if !scalar(value, verb) { reportWrongVerb(verb, value) }
        }
    }

    /// False if the verb does not suit the value.
    private mutating func scalar(_ value: GoValue, _ verb: Unicode.Scalar) -> Bool {
        switch value {
        case .bool(let truth) where verb == "t" || verb == "v":
            pad(truth ? "true" : "false")
            return true
        case .int(let number): return integer(number, verb, isUnsigned: false)
        case .integer(let number, let type):
            if let text = type.text, !isReporting, !flags.isGoSyntax, string(Array(text(number).utf8), verb) { return true }
            return integer(number, verb, isUnsigned: type.isUnsigned)
        case .float(let number): return float(number, verb)
        case .complex(let real, let imaginary): return complex(real, imaginary, verb)
        case .string(let bytes): return string(bytes, verb)
        case .object(let object): return string(Array((object.text ?? "").utf8), verb)
        default: return false
        }
    }

    private mutating func joined<Item>(_ items: [Item], _ body: (inout GoFormatter, Item) -> Void) {
        for index in items.indices where !isFull {
            if index > 0 { write(flags.isGoSyntax ? ", " : " ") }
            body(&self, items[index])
        }
    }

    private mutating func container<Item>(_ value: GoValue, isNil: Bool, opening: String, _ items: [Item], _ body: (inout GoFormatter, Item) -> Void)
    {
        if flags.isGoSyntax, isNil { return write(value.typeName + "(nil)") }
        write(flags.isGoSyntax ? value.typeName + "{" : opening)
        joined(items, body)
        write(flags.isGoSyntax ? "}" : "]")
    }

    private mutating func structure(_ object: any GoObject, _ verb: Unicode.Scalar) {
        if object.isPointer { write("&") }
        write(flags.isGoSyntax ? String(object.typeName.drop { $0 == "*" }) + "{" : "{")
        joined(object.fields) { formatter, field in
            if formatter.flags.namesFields || formatter.flags.isGoSyntax { formatter.write(field.name + ":") }
            formatter.element(field.value, verb)
        }
        write("}")
    }
}
