/// A Go slice.
package final class GoList {
    package static let stringElement = "string"
    package static let anyElement = "interface {}"

    package let elements: [GoValue]
    package let elementType: String
    /// Set if the slice has a type of its own. Such a type is sortable, and so has the method `Len`.
    package let name: String?
    /// A nil slice is empty. It differs from other empty ones in JSON, under `%#v` and in comparisons.
    package let isNil: Bool
    let footprintBytes: Int
    let nesting: Int

    package init(_ elements: [GoValue], of elementType: String = anyElement, name: String? = nil, isNil: Bool = false) {
        self.elements = elements.contains { $0.isAbsent } ? elements.map { $0.stored } : elements
        self.elementType = elementType
        self.name = name
        self.isNil = isNil
        var (bytes, deepest) = (32, 0)
        for element in elements { (bytes, deepest) = (bytes + element.footprintBytes, max(deepest, element.nesting)) }
        footprintBytes = bytes
        nesting = deepest + 1
    }

    /// A list of any values with one more at its end. It does not measure the others again, since templates append in loops.
    package init(_ list: GoList, appending element: GoValue) {
        elements = list.elements + [element.stored]
        (elementType, name, isNil) = (Self.anyElement, nil, false)
        footprintBytes = list.footprintBytes + element.footprintBytes
        nesting = max(list.nesting, element.nesting + 1)
    }

    /// A list of the same type.
    package func with(_ elements: [GoValue]) -> GoList { GoList(elements, of: elementType, name: name, isNil: isNil) }
}
