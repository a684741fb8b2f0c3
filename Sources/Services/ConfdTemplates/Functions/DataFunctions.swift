import EtcdBase
import GoTemplate

/// The functions on lists and maps, and on JSON and YAML. None changes its argument.
enum DataFunctions {
    static var all: [String: GoFunction] { collections.merging(choices) { $1 }.merging(encodings) { $1 } }

    private static var collections: [String: GoFunction] {
        var all: [String: GoFunction] = [:]
        all["map"] = GoFunction(rest: .any, body: map)
        all["dict"] = all["map"]
        all["list"] = GoFunction(rest: .any) { .list(GoList($0)) }
        all["append"] = GoFunction(.list(of: GoList.anyElement), .any) { .list(GoList($0[0].asList, appending: $0[1])) }
        all["hasKey"] = GoFunction(.map, .string) { .bool($0[0].entries[$0[1].bytes] != nil) }
        all["keys"] = GoFunction(.map) { .strings(sortedKeys($0[0])) }
        all["values"] = GoFunction(.map) { arguments in .list(GoList(sortedKeys(arguments[0]).compactMap { arguments[0].entries[$0] })) }
        all["pluck"] = GoFunction(.string, rest: .map) { arguments in
            let found = arguments.dropFirst().compactMap { $0.entries[arguments[0].bytes] }
            return .list(GoList(found, isNil: found.isEmpty))
        }
        all["reverse"] = GoFunction(.any) { reversed($0[0]) }
        all["sortByLength"] = sorting(GoList.stringElement) { $0.bytes.count }
        all["sortKVByLength"] = sorting(TemplatePair.typeName) { $0.pair?.key.count ?? 0 }
        return all
    }

    private static var choices: [String: GoFunction] {
        var all: [String: GoFunction] = [:]
        all["empty"] = GoFunction(.any) { .bool(isEmpty($0[0])) }
        all["default"] = GoFunction(.any, .any) { isEmpty($0[1]) ? $0[0] : $0[1] }
        all["coalesce"] = GoFunction(rest: .any) { $0.first { !isEmpty($0) } ?? .null }
        all["ternary"] = GoFunction(.any, .any, .bool) { $0[2].isTrue ? $0[0] : $0[1] }
        return all
    }

    private static var encodings: [String: GoFunction] {
        var all: [String: GoFunction] = [:]
        all["json"] = parsing(as: .map(GoMap([:], isNil: true)), "an object; an array needs jsonArray")
        all["jsonArray"] = parsing(as: .list(GoList([], isNil: true)), "an array; an object needs json")
        all["fromJson"] = GoFunction(.string) { try JSONValueReader.read($0[0].bytes) }
        all["toJson"] = GoFunction(.any) { .string(try JSONValueWriter.text($0[0], isIndented: false)) }
        all["toPrettyJson"] = GoFunction(.any) { .string(try JSONValueWriter.text($0[0], isIndented: true)) }
        all["toYaml"] = GoFunction(.any) { .string(try YAMLValue.text($0[0])) }
        return all
    }

    /// `null` is the result for JSON's null, and has the type that any other result must have.
    private static func parsing(as null: GoValue, _ expected: String) -> GoFunction {
        GoFunction(.string) { arguments in
            let value = try JSONValueReader.read(arguments[0].bytes)
            guard value.isAbsent || value.typeName == null.typeName else { throw GoFailure("the JSON is not \(expected)") }
            return value.isAbsent ? null : value
        }
    }

    private static func map(_ arguments: [GoValue]) throws(GoFailure) -> GoValue {
        guard arguments.count % 2 == 0 else { throw GoFailure("the last key has no value") }
        var entries: [[UInt8]: GoValue] = [:]
        for index in stride(from: 0, to: arguments.count, by: 2) {
            guard case .string(let key) = arguments[index] else { throw GoFailure("map keys must be strings; got \(arguments[index].typeName)") }
            entries[key] = arguments[index + 1]
        }
        return .map(GoMap(entries))
    }

    private static func sortedKeys(_ map: GoValue) -> [[UInt8]] { TemplateKeys.sorted(Array(map.entries.keys)) }

    private static func isEmpty(_ value: GoValue) -> Bool { if case .complex = value { false } else { !value.isTrue } }

    /// As in confd, anything but strings and sorted pairs is returned as it is. That includes the result of `gets`.
    private static func reversed(_ value: GoValue) -> GoValue {
        guard case .list(let list) = value, list.name == nil, [GoList.stringElement, TemplatePair.typeName].contains(list.elementType) else {
            return value
        }
        return .list(list.with(list.elements.reversed()))
    }

    /// Elements of equal length keep their order.
    private static func sorting(_ elementType: String, by length: @escaping (GoValue) -> Int) -> GoFunction {
        GoFunction(.list(of: elementType)) { arguments in
            let sorted = arguments[0].elements.map { (length: length($0), element: $0) }.ordered { $0.length < $1.length }
            return .list(GoList(sorted.map(\.element), of: elementType, isNil: arguments[0].asList.isNil))
        }
    }
}
