/// A Go struct, or a pointer to one, that a function gives to a template.
package protocol GoObject {
    /// As `%T` prints it. That of a pointer begins with `*`.
    var typeName: String { get }
    /// The exported fields, in the order of their declaration.
    var fields: [(name: String, value: GoValue)] { get }
    /// The result of the method `String`, if the type has it.
    var text: String? { get }
    /// The length of the strings in the fields.
    var textBytes: Int { get }
    func field(_ name: String) -> GoValue?
    func method(_ name: String) -> GoFunction?
}

extension GoObject {
    package var fields: [(name: String, value: GoValue)] { [] }
    package var text: String? { nil }
    package var textBytes: Int { 0 }
    package func field(_ name: String) -> GoValue? { fields.first { $0.name == name }?.value }
    package func method(_ name: String) -> GoFunction? { nil }

    var isPointer: Bool { typeName.hasPrefix("*") }
}

/// An integer type other than `int`, such as `uint16` or `time.Month`.
package final class GoIntegerType: Sendable {
    package static let uint8 = GoIntegerType("uint8")
    package static let uint16 = GoIntegerType("uint16")
    package static let int64 = GoIntegerType("int64")

    let name: String
    /// The method `String`, if the type has it.
    package let text: (@Sendable (Int) -> String)?
    let method: @Sendable (_ receiver: Int, _ name: String) -> GoFunction?

    package init(
        _ name: String, text: (@Sendable (Int) -> String)? = nil, method: @escaping @Sendable (Int, String) -> GoFunction? = { _, _ in nil }
    ) {
        self.name = name
        self.text = text
        self.method = method
    }

    var isUnsigned: Bool { name.hasPrefix("uint") }
}
