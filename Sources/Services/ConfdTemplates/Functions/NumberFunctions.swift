import GoTemplate

/// Arithmetic. Integers have 64 bits and wrap around, as in Go.
enum NumberFunctions {
    static var all: [String: GoFunction] {
        var all: [String: GoFunction] = [:]
        all["add"] = arithmetic { $0 &+ $1 }
        all["sub"] = arithmetic { $0 &- $1 }
        all["mul"] = arithmetic { $0 &* $1 }
        all["div"] = arithmetic(quotient)
        all["mod"] = arithmetic(remainder)
        all["max"] = GoFunction(.any, .any) { .float(max(try float($0[0]), try float($0[1]))) }
        all["min"] = GoFunction(.any, .any) { .float(min(try float($0[0]), try float($0[1]))) }
        all["seq"] = GoFunction(.int, .int) { try sequence($0[0].number, through: $0[1].number) }
        all["atoi"] = GoFunction(.string) { .int(try integer($0[0].bytes)) }
        return all
    }

    private static func arithmetic(_ operation: @escaping (Int, Int) throws -> Int) -> GoFunction {
        GoFunction(.int, .int) { .int(try operation($0[0].number, $0[1].number)) }
    }

    static func quotient(_ a: Int, _ b: Int) throws -> Int { a.dividedReportingOverflow(by: try divisor(b)).partialValue }
    static func remainder(_ a: Int, _ b: Int) throws -> Int { a.remainderReportingOverflow(dividingBy: try divisor(b)).partialValue }

    static func divisor<Number: Numeric>(_ number: Number) throws(GoFailure) -> Number {
        guard number != 0 else { throw GoFailure("division by zero") }
        return number
    }

    private static func integer(_ text: [UInt8]) throws(GoFailure) -> Int {
        if let number = Int(String(decoding: text, as: UTF8.self)) { return number }
        throw GoFailure("invalid syntax: the string is not a decimal integer of 64 bits; check it for spaces and a newline")
    }

    private static func float(_ value: GoValue) throws(GoFailure) -> Double {
        if let number = value.asInteger { return Double(number) }
        if case .float(let number) = value { return number }
        if let number = Double(String(decoding: value.bytes, as: UTF8.self)), number.isFinite { return number }
        throw GoFailure("the \(value.typeName) is not a number")
    }

    /// Empty if `last` is smaller, so that `seq 1 (len $list)` is right for an empty list. abtreece's fork counts down instead.
    private static func sequence(_ first: Int, through last: Int) throws(GoFailure) -> GoValue {
        guard first <= last else { return .list(GoList([], of: "int", isNil: true)) }
        try TemplateLimits.checkElements(Int(clamping: UInt(bitPattern: last &- first)))
        return .list(GoList((first...last).map(GoValue.int), of: "int"))
    }
}
