/// The functions that every Go template has.
enum GoBuiltins {
    static func all() -> [String: GoFunction] {
        var all: [String: GoFunction] = [:]
        all["and"] = GoFunction(.any, rest: .any, stopsAt: false) { $0[$0.count - 1] }
        all["or"] = GoFunction(.any, rest: .any, stopsAt: true) { $0[$0.count - 1] }
        all["not"] = GoFunction(.any) { .bool(!$0[0].isTrue) }
        all["len"] = GoFunction(.any) { .int(try length($0[0])) }
        all["index"] = GoFunction(.any, rest: .any, body: index)
        all["slice"] = GoFunction(.any, rest: .any) { try slice($0[0], Array($0.dropFirst())) }
        // No function returns a function, so there is never one to call.
        all["call"] = GoFunction(.any, rest: .any) { throw GoFailure("non-function of type \($0[0].typeName)") }
        all["print"] = GoFunction(rest: .any) { .string(GoFormatter.print($0)) }
        all["println"] = GoFunction(rest: .any) { .string(GoFormatter.printLine($0)) }
        all["printf"] = GoFunction(.string, rest: .any) { .string(GoFormatString.format($0[0].bytes, Array($0.dropFirst()))) }
        all["html"] = escaper(GoEscapes.html)
        all["js"] = escaper(GoEscapes.javaScript)
        all["urlquery"] = escaper(GoEscapes.urlQuery)
        all["eq"] = GoFunction(.any, rest: .any) { .bool(try GoComparison.isEqual($0[0], toAnyOf: $0.dropFirst())) }
        all["ne"] = GoFunction(.any, .any) { .bool(try !GoComparison.isEqual($0[0], $0[1])) }
        all["lt"] = GoFunction(.any, .any) { .bool(try GoComparison.isLess($0[0], $0[1])) }
        all["le"] = GoFunction(.any, .any) { .bool(try GoComparison.isLessOrEqual($0[0], $0[1])) }
        all["gt"] = GoFunction(.any, .any) { .bool(try !GoComparison.isLessOrEqual($0[0], $0[1])) }
        all["ge"] = GoFunction(.any, .any) { .bool(try !GoComparison.isLess($0[0], $0[1])) }
        return all
    }

    private static func escaper(_ escape: @escaping ([UInt8]) -> [UInt8]) -> GoFunction {
        GoFunction(rest: .any) { values in
            let text = GoFormatter.print(values.map { $0.isAbsent ? .string(GoFormatter.display($0)) : $0 })
            try TemplateLimits.checkText(bytes: text.count)
            return .string(escape(text))
        }
    }

    private static func length(_ value: GoValue) throws(GoFailure) -> Int {
        switch value {
        case .string(let bytes): bytes.count
        case .list(let list): list.elements.count
        case .map(let map): map.entries.count
        default: throw GoFailure("a \(value.typeName) has no length")
        }
    }

    private static func index(_ arguments: [GoValue]) throws(GoFailure) -> GoValue {
        var item = arguments[0]
        guard !item.isAbsent else { throw GoFailure("index of untyped nil") }
        for key in arguments.dropFirst() {
            switch (item, key) {
            case (.string(let bytes), _): item = .integer(Int(bytes[try position(key, in: 0..<bytes.count)]), .uint8)
            case (.list(let list), _): item = list.elements[try position(key, in: list.elements.indices)]
            case (.map(let map), .string(let name)): item = map.entries[name] ?? .null
            case (.map, _): throw GoFailure("the key has type \(key.typeName); should be string")
            default: throw GoFailure("can't index item of type \(item.typeName)")
            }
        }
        return item
    }

    private static func position(_ index: GoValue, in range: Range<Int>) throws(GoFailure) -> Int {
        guard let number = index.asInteger else { throw GoFailure("cannot index a list or a string with type \(index.typeName)") }
        guard range.contains(number) else { throw GoFailure("index out of range; compare it with len first") }
        return number
    }

    private static func slice(_ item: GoValue, _ indexes: [GoValue]) throws(GoFailure) -> GoValue {
        func range(_ count: Int, indexesMax: Int) throws(GoFailure) -> Range<Int> {
            guard indexes.count <= indexesMax else { throw GoFailure("too many slice indexes: \(indexes.count)") }
            var bounds = [0, count, count]
            for (place, index) in indexes.enumerated() { bounds[place] = try position(index, in: 0..<(count + 1)) }
            guard bounds[0] <= bounds[1], bounds[1] <= bounds[2] else { throw GoFailure("invalid slice index: the start is after the end") }
            return bounds[0]..<bounds[1]
        }
        switch item {
        case .string(let bytes): return .string(Array(bytes[try range(bytes.count, indexesMax: 2)]))
        case .list(let list): return .list(list.with(Array(list.elements[try range(list.elements.count, indexesMax: 3)])))
        default: throw GoFailure("can't slice item of type \(item.typeName)")
        }
    }
}
