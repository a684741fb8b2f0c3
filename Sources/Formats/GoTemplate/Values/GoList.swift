/// A Go slice.
package final class GoList {
    /// It only grows, so each list sees its own beginning of it unchanged.
    private final class Storage {
        var elements: [GoValue]

        init(_ elements: [GoValue]) { self.elements = elements }
    }

    package static let stringElement = "string"
    package static let anyElement = "interface {}"

    private let storage: Storage
    private let count: Int
    /// The elements that were written to make the list.
    let copiedCount: Int
    package let elementType: String
    /// Set if the slice has a type of its own. Such a type is sortable, and so has the method `Len`.
    package let name: String?
    /// A nil slice is empty. It differs from other empty ones in JSON, under `%#v` and in comparisons.
    package let isNil: Bool
    let footprintBytes: Int
    let nesting: Int

    package init(_ elements: [GoValue], of elementType: String = anyElement, name: String? = nil, isNil: Bool = false) {
        storage = Storage(elements.contains { $0.isAbsent } ? elements.map { $0.stored } : elements)
        (count, copiedCount) = (elements.count, elements.count)
        self.elementType = elementType
        self.name = name
        self.isNil = isNil
        var (bytes, deepest) = (32, 0)
        for element in elements { (bytes, deepest) = (bytes + element.footprintBytes, max(deepest, element.nesting)) }
        footprintBytes = bytes
        nesting = deepest + 1
    }

    /// A list of any values with one more at its end, in constant time, since templates append in loops.
    ///
    /// The two share their storage, unless another list already goes on there. All lists of one storage have the same nesting, and its elements have
    /// less. So no storage holds itself, and each is freed.
    package init(_ list: GoList, appending element: GoValue) {
        let isShared = list.count == list.storage.elements.count && element.nesting < list.nesting
        storage = isShared ? list.storage : Storage(Array(list.elements))
        storage.elements.append(element.stored)
        (count, copiedCount) = (list.count + 1, isShared ? 1 : list.count + 1)
        (elementType, name, isNil) = (Self.anyElement, nil, false)
        footprintBytes = list.footprintBytes + element.footprintBytes
        nesting = max(list.nesting, element.nesting + 1)
    }

    package var elements: ArraySlice<GoValue> { storage.elements[..<count] }

    /// A list of the same type.
    package func with(_ elements: [GoValue]) -> GoList { GoList(elements, of: elementType, name: name, isNil: isNil) }
}
