import EtcdBase
import EtcdWire
import TextFormats

/// The body of a request or an answer.
extension ValueTree {
    /// Objects and lists in a request may be nested so deep.
    private static let bodyDepthMax = 64
    /// A request may have so many values.
    private static let valuesMax = 200_000

    static func byKey(_ members: [(key: [UInt8], value: ValueTree)]) -> ValueTree {
        .object(members.sorted { $0.key.lexicographicallyPrecedes($1.key) }.map { Member(key: $0.key, $0.value) })
    }

    /// Those of a list are named 0, 1 and so on. Nil for a single value.
    var children: [(key: [UInt8], value: ValueTree)]? {
        switch self {
        case .object(let members): members.map { ($0.key, $0.value) }
        case .list(let items): items.enumerated().map { (Array(String($0.offset).utf8), $0.element) }
        default: nil
        }
    }

    /// A single value as it is stored.
    var stored: [UInt8] {
        switch self {
        case .bytes(let bytes): bytes
        case .literal("null"): []
        case .text(let text), .literal(let text): Array(text.utf8)
        default: []
        }
    }

    /// One JSON value, after an optional byte order mark.
    init(body: Bytes) throws(MetadFailure) {
        var valuesLeft = Self.valuesMax
        let hasMore: Bool
        do throws(JSONError) {
            let text: [UInt8] = body.array.withoutByteOrderMark
            var reader = try JSONReader(text.rawSpan, depthMax: Self.bodyDepthMax)
            self = try ValueTree(reading: &reader, valuesLeft: &valuesLeft).asInGo
            hasMore = reader.upcoming() != nil
        } catch .tooDeep {
            throw .badJSON("objects and lists are nested more than \(Self.bodyDepthMax) deep")
        } catch .tooLong {
            throw MetadFailure(413, "the body has more than \(Self.valuesMax) values; send it in parts")
        } catch { throw .badJSON(error.description) }
        guard !hasMore else { throw .badJSON("there is more text after the first value") }
    }

    /// Of members with the same name the last counts.
    private var asInGo: ValueTree {
        switch self {
        case .object(let members): .byKey(Array(Dictionary(members.map { ($0.key, $0.value.asInGo) }) { $1 }))
        case .list(let items): .list(items.map(\.asInGo))
        case .literal(let text): .literal(Self.decimal(text))
        default: self
        }
    }

    /// The shortest digits without an exponent, as Go prints a float64. A whole number keeps all its digits, also beyond 2^53.
    private static func decimal(_ text: String) -> String {
        guard text.contains(where: ".eE".contains), let number = Double(text), number.isFinite else { return text }
        return GoFloat.text(number, "f")
    }
}
