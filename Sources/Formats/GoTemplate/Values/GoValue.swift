/// A value of a template, with as much of its Go type as a template can observe. Values never change.
package enum GoValue {
    /// No value at all, such as the field of a map that has no such key. Prints as `<no value>`.
    case missing
    /// A nil element of a list or a map. Unlike `missing` it has no fields. As the result of a pipeline it becomes `missing`.
    case null
    case bool(Bool)
    case int(Int)
    /// An integer of another type than `int`.
    case integer(Int, GoIntegerType)
    case float(Double)
    case complex(Double, Double)
    case string([UInt8])
    case list(GoList)
    case map(GoMap)
    case object(any GoObject)

    package static func text(_ text: String) -> GoValue { .string(Array(text.utf8)) }

    package static func strings(_ strings: [[UInt8]], isNil: Bool = false) -> GoValue {
        .list(GoList(strings.map(GoValue.string), of: GoList.stringElement, isNil: isNil))
    }

    /// As `%T` prints it.
    package var typeName: String {
        switch self {
        case .missing, .null: "<nil>"
        case .bool: "bool"
        case .int: "int"
        case .integer(_, let type): type.name
        case .float: "float64"
        case .complex: "complex128"
        case .string: "string"
        case .list(let list): list.name ?? "[]" + list.elementType
        case .map: GoMap.typeName
        case .object(let object): object.typeName
        }
    }

    /// What `if` decides.
    package var isTrue: Bool {
        switch self {
        case .missing, .null: false
        case .bool(let value): value
        case .int(let value), .integer(let value, _): value != 0
        case .float(let value): value != 0
        case .complex(let real, let imaginary): real != 0 || imaginary != 0
        case .string(let bytes): !bytes.isEmpty
        case .list(let list): !list.elements.isEmpty
        case .map(let map): !map.entries.isEmpty
        case .object: true
        }
    }

    package var isAbsent: Bool {
        switch self {
        case .missing, .null: true
        default: false
        }
    }

    /// The number of an integer of any type.
    package var asInteger: Int? {
        switch self {
        case .int(let value), .integer(let value, _): value
        default: nil
        }
    }

    // MARK: Arguments, whose type the executor has checked

    package var bytes: [UInt8] { if case .string(let bytes) = self { bytes } else { [] } }
    package var number: Int { asInteger ?? 0 }
    package var asList: GoList { if case .list(let list) = self { list } else { GoList([]) } }
    package var elements: ArraySlice<GoValue> { asList.elements }
    package var entries: [[UInt8]: GoValue] { if case .map(let map) = self { map.entries } else { [:] } }

    // MARK: Sizes, for the limits

    /// An estimate of the memory that the value needs if it shares nothing.
    var footprintBytes: Int {
        switch self {
        case .string(let bytes): 32 + bytes.count
        case .list(let list): list.footprintBytes
        case .map(let map): map.footprintBytes
        case .object(let object): 32 + object.textBytes
        default: 32
        }
    }

    var nesting: Int {
        switch self {
        case .list(let list): list.nesting
        case .map(let map): map.nesting
        default: 0
        }
    }

    /// The steps that it takes to make the value.
    var steps: Int {
        switch self {
        case .string(let bytes): bytes.count >> 8
        case .list(let list): list.copiedCount >> 3
        default: 0
        }
    }

    /// As a list or a map holds it.
    var stored: GoValue { isAbsent ? .null : self }
}
