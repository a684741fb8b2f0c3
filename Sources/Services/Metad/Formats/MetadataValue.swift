import EtcdBase
import EtcdWire

/// The body of a request or an answer, in no particular format.
enum MetadataValue: Equatable {
    typealias Member = (name: [UInt8], value: MetadataValue)

    case text([UInt8])
    /// A number or a truth value.
    case literal(String)
    case null
    case list([MetadataValue])
    case object([Member])

    /// Objects and lists in a request may be nested so deep.
    static let depthMax = 64
    /// A request may have so many values.
    static let valuesMax = 200_000

    static func sorted(_ members: [Member]) -> MetadataValue { .object(members.sorted { $0.name.lexicographicallyPrecedes($1.name) }) }

    /// Those of a list are named 0, 1 and so on. Nil for a single value.
    var members: [Member]? {
        switch self {
        case .object(let members): members
        case .list(let items): items.enumerated().map { (Array(String($0.offset).utf8), $0.element) }
        case .text, .literal, .null: nil
        }
    }

    /// A single value as it is stored.
    var bytes: [UInt8] {
        switch self {
        case .text(let bytes): bytes
        case .literal(let text): Array(text.utf8)
        case .null, .list, .object: []
        }
    }

    static func == (one: MetadataValue, other: MetadataValue) -> Bool {
        switch (one, other) {
        case (.text(let one), .text(let other)): one == other
        case (.literal(let one), .literal(let other)): one == other
        case (.null, .null): true
        case (.list(let one), .list(let other)): one == other
        case (.object(let one), .object(let other)): one.elementsEqual(other, by: ==)
        default: false
        }
    }
}

extension MetadataValue {
    /// One JSON value, after an optional byte order mark. Of members with the same name the last counts.
    init(json: Bytes) throws(MetadFailure) {
        let start = json.count >= 3 && json.slice(0, count: 3).array == [0xEF, 0xBB, 0xBF] ? 3 : 0
        var valuesLeft = Self.valuesMax
        let hasMore: Bool
        do throws(JSONError) {
            var reader = try JSONReader(json.span, from: start, depthMax: Self.depthMax)
            self = try Self.read(&reader, &valuesLeft)
            hasMore = (try? reader.peek()) != nil
        } catch .tooDeep {
            throw .badJSON("objects and lists are nested more than \(Self.depthMax) deep")
        } catch .tooLong {
            throw MetadFailure(413, "the body has more than \(Self.valuesMax) values; send it in parts")
        } catch { throw .badJSON(error.description) }
        guard !hasMore else { throw .badJSON("there is more text after the first value") }
    }

    private static func read(_ reader: inout JSONReader, _ valuesLeft: inout Int) throws(JSONError) -> MetadataValue {
        valuesLeft -= 1
        guard valuesLeft >= 0 else { throw .tooLong }
        switch try reader.peek() {
        case UInt8(ascii: "{"):
            var members: [[UInt8]: MetadataValue] = [:]
            try reader.open()
            while let name = try reader.nextMember() { members[Array(name.utf8)] = try read(&reader, &valuesLeft) }
            return .sorted(members.map { ($0.key, $0.value) })
        case UInt8(ascii: "["):
            var items: [MetadataValue] = []
            _ = try reader.beginList()
            while try reader.nextElement() { items.append(try read(&reader, &valuesLeft)) }
            return .list(items)
        case UInt8(ascii: "t"), UInt8(ascii: "f"): return .literal(String(try reader.bool() == true))
        case UInt8(ascii: "-"), UInt8(ascii: "0")...UInt8(ascii: "9"):
            return .literal(decimal(String(decoding: try reader.numberText(), as: UTF8.self)))
        default: return try reader.string().map { .text(Array($0.utf8)) } ?? .null
        }
    }

    /// The shortest digits without an exponent, as Go prints a float64. A whole number keeps all its digits, also beyond 2^53.
    private static func decimal(_ text: String) -> String {
        guard text.contains(where: ".eE".contains), let number = Double(text), number.isFinite else { return text }
        let parts = number.magnitude.description.split(separator: "e")
        let digits = parts[0].filter { $0 != "." }
        let point = parts[0].prefix { $0 != "." }.count + (parts.count == 2 ? Int(parts[1]) ?? 0 : 0)
        let padded = String(repeating: "0", count: max(0, 1 - point)) + digits + String(repeating: "0", count: max(0, point - digits.count))
        let fraction = String(padded.dropFirst(max(1, point)).reversed().drop { $0 == "0" }.reversed())
        return (number.sign == .minus ? "-" : "") + padded.prefix(max(1, point)) + (fraction.isEmpty ? "" : "." + fraction)
    }
}
