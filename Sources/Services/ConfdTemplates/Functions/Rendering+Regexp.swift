import GoRegexp
import GoTemplate

extension Rendering {
    var regexpFunctions: [String: GoFunction] {
        var all: [String: GoFunction] = [:]
        all["regexMatch"] = GoFunction(.string, .string) { .bool(try self.regexp($0[0].bytes).matches($0[1].bytes)) }
        all["regexFind"] = GoFunction(.string, .string) { .string(try self.regexp($0[0].bytes).find($0[1].bytes) ?? []) }
        all["regexReplaceAll"] = GoFunction(.string, .string, .string) {
            .string(try self.regexp($0[0].bytes).replaceAll($0[1].bytes, with: $0[2].bytes))
        }
        all["filter"] = GoFunction(.string, .any) { try Self.filter($0[1], by: try self.regexp($0[0].bytes)) }
        return all
    }

    /// The strings that match, and the pairs whose values do.
    private static func filter(_ items: GoValue, by regexp: Regexp) throws -> GoValue {
        guard case .list(let list) = items else { throw GoFailure("expected a list; got \(items.typeName)") }
        let matching = list.elements.filter { element in
            if case .string(let text) = element { regexp.matches(text) } else { element.pair.map { regexp.matches($0.value) } ?? false }
        }
        return .list(GoList(Array(matching)))
    }
}
