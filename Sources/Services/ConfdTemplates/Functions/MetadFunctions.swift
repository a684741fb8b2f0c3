import EtcdBase
import GoTemplate

/// The functions that yunify/confd, the confd of metad's makers, has in place of the usual ones. They take a string that spells a number as that
/// number, and mix integers with floats.
enum MetadFunctions {
    private enum Number {
        case integer(Int)
        case float(Double)

        /// A string is a float if it has a point.
        init?(_ value: GoValue) {
            if let number = value.asInteger {
                self = .integer(number)
            } else if case .float(let number) = value {
                self = .float(number)
            } else if value.bytes.contains(UInt8(ascii: ".")), let number = MetadFunctions.decimal(value.bytes) {
                self = .float(number)
            } else if let number = Int(String(decoding: value.bytes, as: UTF8.self)) {
                self = .integer(number)
            } else {
                return nil
            }
        }

        var asFloat: Double {
            switch self {
            case .integer(let number): Double(number)
            case .float(let number): number
            }
        }
    }

    static var all: [String: GoFunction] {
        var all: [String: GoFunction] = [:]
        all["add"] = arithmetic(integers: { $0 &+ $1 }, floats: { $0 + $1 })
        all["sub"] = arithmetic(integers: { $0 &- $1 }, floats: { $0 - $1 })
        all["mul"] = arithmetic(integers: { $0 &* $1 }, floats: { $0 * $1 })
        all["div"] = arithmetic(integers: NumberFunctions.quotient, floats: { $0 / (try NumberFunctions.divisor($1)) })
        all["mod"] = arithmetic(integers: NumberFunctions.remainder, floats: { _, _ in throw GoFailure("a float has no remainder; give integers") })
        all["eq"] = GoFunction(.any, .any, rest: .any) { values in .bool(values.dropFirst().contains { isEqual(values[0], $0) }) }
        all["ne"] = GoFunction(.any, .any) { .bool(!isEqual($0[0], $0[1])) }
        all["lt"] = comparison { $0 < $1 }
        all["le"] = comparison { $0 <= $1 }
        all["gt"] = comparison { $0 > $1 }
        all["ge"] = comparison { $0 >= $1 }
        return all
    }

    private static func arithmetic(integers: @escaping (Int, Int) throws -> Int, floats: @escaping (Double, Double) throws -> Double) -> GoFunction {
        GoFunction(.any, .any) { values in
            let (a, b) = (try operand(values[0]), try operand(values[1]))
            if case .integer(let left) = a, case .integer(let right) = b { return .int(try integers(left, right)) }
            let result = try floats(a.asFloat, b.asFloat)
            return a.asFloat == 0 && b.asFloat == 0 ? .int(0) : .float(result)
        }
    }

    private static func operand(_ value: GoValue) throws(GoFailure) -> Number {
        if let number = Number(value) { return number }
        throw GoFailure("the \(value.typeName) is not a number; a string must spell one, without a unit, spaces or a newline")
    }

    /// Swift alone would also read words such as `nan`, and hexadecimal numbers.
    private static func decimal(_ text: [UInt8]) -> Double? {
        guard text.allSatisfy({ "0123456789+-.eE".utf8.contains($0) }), let number = Double(String(decoding: text, as: UTF8.self)) else { return nil }
        return number.isFinite ? number : nil
    }

    private static func isEqual(_ a: GoValue, _ b: GoValue) -> Bool {
        switch (Number(a), Number(b)) {
        case (.integer(let left), .integer(let right)): left == right
        case (let left?, let right?): left.asFloat == right.asFloat
        default: isIdentical(a, b)
        }
    }

    /// Go's `reflect.DeepEqual`: values of two types differ, and that is no error.
    private static func isIdentical(_ a: GoValue, _ b: GoValue) -> Bool {
        guard a.typeName == b.typeName else { return false }
        switch (a, b) {
        case (.list(let left), .list(let right)): return left.isNil == right.isNil && left.elements.elementsEqual(right.elements, by: isIdentical)
        case (.map, .map):
            return a.entries.count == b.entries.count && a.entries.allSatisfy { key, value in b.entries[key].map { isIdentical(value, $0) } ?? false }
        default: return (try? GoComparison.isEqual(a, b)) ?? false
        }
    }

    /// Two strings that spell no numbers are ordered by their bytes. Beside anything else such a string counts as 0.
    private static func comparison(_ holds: @escaping (Double, Double) -> Bool) -> GoFunction {
        GoFunction(.any, .any) { values in
            let (a, b) = (magnitude(values[0]), magnitude(values[1]))
            guard a == nil, b == nil else { return .bool(holds(a ?? 0, b ?? 0)) }
            let (left, right) = (values[0].bytes, values[1].bytes)
            return .bool(holds(Double(left.compare(right.rawSpan)), 0))
        }
    }

    /// The words that Go's `ParseFloat` reads.
    private static let specialFloats: [String: Double] = [
        "inf": .infinity, "+inf": .infinity, "-inf": -.infinity, "infinity": .infinity, "+infinity": .infinity, "-infinity": -.infinity, "nan": .nan,
    ]

    /// Nil for a string that spells no number.
    private static func magnitude(_ value: GoValue) -> Double? {
        switch value {
        case .string(let text): decimal(text) ?? specialFloats[String(decoding: text, as: UTF8.self).lowercased()]
        case .list(let list): Double(list.elements.count)
        case .map: Double(value.entries.count)
        case .object(let object): Double((object as? TemplateTime)?.seconds ?? 0)
        default: Number(value)?.asFloat ?? 0
        }
    }
}
