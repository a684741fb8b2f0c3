/// An answer of the API server in JSON, or a part of it. What is missing reads as empty.
package struct APIObject: Sendable {
    private let field: KubernetesField

    /// Nil if the text is no JSON.
    package init?(json text: [UInt8]) {
        guard let document = KubernetesJSON.document(text) else { return nil }
        field = document
    }

    private init(_ field: KubernetesField) { self.field = field }

    package subscript(name: String) -> APIObject { APIObject(field[name] ?? .null) }

    package var text: String { if case .text(let text) = field { text } else { "" } }
    package var number: Int { if case .literal(let digits) = field { Int(digits) ?? 0 } else { 0 } }
    package var elements: [APIObject] { if case .list(let elements) = field { elements.map { APIObject($0) } } else { [] } }

    /// The members of an object of texts, such as annotations.
    package var texts: [String: String] { Dictionary(field.members.map { ($0.name, APIObject($0.field).text) }) { first, _ in first } }
}
