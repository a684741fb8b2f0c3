import EtcdBase

/// Go's rules for `eq`, `lt` and their kin: integers of all types compare with each other, and nothing else is converted.
package enum GoComparison {
    static func isEqual(_ value: GoValue, toAnyOf others: ArraySlice<GoValue>) throws(GoFailure) -> Bool {
        guard !others.isEmpty else { throw GoFailure("missing argument for comparison") }
        for other in others where try isEqual(value, other) { return true }
        return false
    }

    package static func isEqual(_ a: GoValue, _ b: GoValue) throws(GoFailure) -> Bool {
        if a.isAbsent || b.isAbsent { return isNil(a) && isNil(b) }
        if let a = a.asInteger, let b = b.asInteger { return a == b }
        switch (a, b) {
        case (.bool(let a), .bool(let b)): return a == b
        case (.float(let a), .float(let b)): return a == b
        case (.complex(let a, let i), .complex(let b, let j)): return a == b && i == j
        case (.string(let a), .string(let b)): return a == b
        case (.list, .list), (.map, .map):
            guard isNil(a) || isNil(b) else { throw GoFailure("non-comparable type \(b.typeName)") }
            return isNil(a) == isNil(b)
        case (.object(let a), .object(let b)):
            guard a.typeName == b.typeName, a.text == b.text else { return false }
            for (left, right) in zip(a.fields, b.fields) where try !isEqual(left.value, right.value) { return false }
            return true
        default: throw incompatible(a, b)
        }
    }

    static func isLess(_ a: GoValue, _ b: GoValue) throws(GoFailure) -> Bool {
        if let a = a.asInteger, let b = b.asInteger { return a < b }
        switch (a, b) {
        case (.float(let a), .float(let b)): return a < b
        case (.string(let a), .string(let b)): return a.compare(b.rawSpan) < 0
        default: throw a.typeName == b.typeName ? GoFailure("invalid type for comparison: \(a.typeName)") : incompatible(a, b)
        }
    }

    static func isLessOrEqual(_ a: GoValue, _ b: GoValue) throws(GoFailure) -> Bool { try isLess(a, b) ? true : try isEqual(a, b) }

    private static func isNil(_ value: GoValue) -> Bool {
        switch value {
        case .list(let list): list.isNil
        case .map(let map): map.isNil
        default: value.isAbsent
        }
    }

    private static func incompatible(_ a: GoValue, _ b: GoValue) -> GoFailure {
        let advice = Set([a.typeName, b.typeName]) == ["int", "float64"] ? "; write the constant with a decimal point, as in 1.0" : ""
        return GoFailure("incompatible types for comparison: \(a.typeName) and \(b.typeName)\(advice)")
    }
}
