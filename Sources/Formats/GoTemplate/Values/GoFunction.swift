/// A function or a method that a template can call. The executor checks the number and the types of the arguments.
package final class GoFunction {
    package enum Parameter {
        case any, bool, int, string, map
        case integer(GoIntegerType)
        case list(of: String)
        case object(String)
    }

    let parameters: [Parameter]
    /// The type of any further arguments.
    let rest: Parameter?
    /// Set for `and` and `or`: the first argument with this truth is the result, and later ones are not evaluated.
    let stopsAt: Bool?
    /// The description of an error that it throws becomes part of the message, and so must not contain an argument.
    let body: ([GoValue]) throws -> GoValue

    package init(_ parameters: Parameter..., rest: Parameter? = nil, stopsAt: Bool? = nil, body: @escaping ([GoValue]) throws -> GoValue) {
        self.parameters = parameters
        self.rest = rest
        self.stopsAt = stopsAt
        self.body = body
    }

    /// A method that takes no arguments.
    package static func returning(_ value: GoValue) -> GoFunction { GoFunction { _ in value } }

    func parameter(_ index: Int) -> Parameter { index < parameters.count ? parameters[index] : rest ?? .any }
}

extension GoFunction.Parameter {
    var typeName: String {
        switch self {
        case .any: GoList.anyElement
        case .bool: "bool"
        case .int: "int"
        case .string: "string"
        case .map: GoMap.typeName
        case .integer(let type): type.name
        case .list(let element): "[]" + element
        case .object(let name): name
        }
    }

    /// The value as an argument of this type; nil if Go cannot assign it.
    func accept(_ value: GoValue) -> GoValue? {
        switch (self, value) {
        case (.any, _), (.bool, .bool), (.int, .int), (.string, .string), (.map, .map): value
        case (.map, .missing): .map(GoMap([:], isNil: true))
        case (.list(let element), .missing): .list(GoList([], of: element, isNil: true))
        case (.list(let element), .list(let list)): list.elementType == element ? value : nil
        case (.integer(let wanted), .integer(_, let type)): wanted === type ? value : nil
        case (.object(let name), .object(let object)): object.typeName == name ? value : nil
        default: nil
        }
    }

    /// A numeric constant has no type: `2.0` and `'a'` are integers where one is wanted.
    func accept(_ number: NumberLiteral) -> GoValue? {
        switch self {
        case .any: number.value
        case .int: number.integer.map(GoValue.int)
        case .integer(let type): number.integer.map { .integer($0, type) }
        default: nil
        }
    }
}
