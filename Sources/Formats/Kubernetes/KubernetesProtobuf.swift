import EtcdBase
import EtcdWire
import TextFormats

/// Decodes an object in protobuf: a `runtime.Unknown` with the version, the kind and the object's own message. The result is what Kubernetes would
/// write as JSON. Fields that the schema lacks, or that have another type than it says, get their numbers, and their types are guessed.
struct KubernetesProtobuf {
    static let prefix: [UInt8] = [0x6B, 0x38, 0x73, 0]

    private struct Field {
        let number: UInt32
        let type: UInt8
        /// Of a varint.
        var value: UInt64 = 0
        /// Of the other types.
        var range = 0..<0

        var isBytes: Bool { type == 2 }
        var isEmpty: Bool { value == 0 && range.isEmpty }
    }

    private let bytes: [UInt8]
    private let schema: ProtobufSchema?
    private var count = 0

    /// 9999-12-31T23:59:59Z, with which a certificate says that it never expires.
    private static let secondsMax: UInt64 = 253_402_300_799

    /// Without a schema only the version, the kind, the name and the namespace are read.
    static func members(of value: [UInt8], schema: ProtobufSchema?) -> ValueTree.Members {
        var tree = KubernetesProtobuf(bytes: value, schema: schema)
        let (outer, rest) = tree.fields(in: prefix.count..<value.count)
        func part(_ number: UInt32, of fields: [Field]) -> Range<Int> { fields.first { $0.number == number && $0.isBytes }?.range ?? 0..<0 }
        let type = tree.fields(in: part(1, of: outer)).fields
        var members: ValueTree.Members = []
        for (number, name) in [(1 as UInt32, "apiVersion"), (2, "kind")] where !part(number, of: type).isEmpty {
            members.append(.init(name, ValueTree(value[part(number, of: type)])))
        }
        guard let schema else {
            let metadata = tree.fields(in: part(1, of: tree.fields(in: part(2, of: outer), upTo: 1).fields), upTo: 3).fields
            let (name, namespace) = (ValueTree(value[part(1, of: metadata)]), ValueTree(value[part(3, of: metadata)]))
            return metadata.isEmpty ? members : members + [.init("metadata", .object([.init("name", name), .init("namespace", namespace)]))]
        }
        let message = schema.object(apiVersion: tree.text(part(1, of: type)), kind: tree.text(part(2, of: type)))
        members += tree.members(in: part(2, of: outer), message, depth: 0)
        let isWhole = rest.isEmpty && outer.contains { $0.number == 2 && $0.isBytes }
        return isWhole || members.last?.name == "undecoded" ? members : members + [ValueTree.undecoded(value[...])]
    }

    /// The fields up to the first with the number `last`, or the first that is malformed; and the bytes from there on.
    private func fields(in range: Range<Int>, upTo last: UInt32 = .max) -> (fields: [Field], rest: Range<Int>) {
        var (fields, start) = ([Field](), range.lowerBound)
        while start < range.upperBound, fields.last?.number != last, count + fields.count < ValueTree.countMax,
            let (field, end) = try? field(in: start..<range.upperBound)
        {
            fields.append(field)
            start = end
        }
        return (fields, start..<range.upperBound)
    }

    private func field(in range: Range<Int>) throws(WireError) -> (Field, end: Int)? {
        let all = bytes.rawSpan
        var cursor = try FieldCursor(all).nested(ByteRange(offset: range.lowerBound, count: range.count))
        let tag = try cursor.tag(all)
        var field = Field(number: tag.number, type: tag.type)
        let start = cursor.position
        switch tag.type {
        case 0: field.value = try cursor.varint(all)
        case 2:
            let content = try cursor.range(all, tag)
            field.range = Int(content.offset)..<cursor.position
        case 1, 5:
            try cursor.skip(all, tag)
            field.range = start..<cursor.position
        default: return nil
        }
        return (field, cursor.position)
    }

    private mutating func members(in range: Range<Int>, _ message: ProtobufSchema.Message, depth: Int) -> ValueTree.Members {
        let (fields, rest) = fields(in: range)
        return members(fields, message, depth: depth) + (rest.isEmpty ? [] : [ValueTree.undecoded(bytes[rest])])
    }

    /// Fields with the same number become one member.
    private mutating func members(_ fields: [Field], _ message: ProtobufSchema.Message, depth: Int) -> ValueTree.Members {
        count += fields.count
        var (groups, places) = ([[Field]](), [UInt32: Int]())
        for field in fields {
            if let place = places[field.number] {
                groups[place].append(field)
            } else {
                places[field.number] = groups.count
                groups.append([field])
            }
        }
        var members: ValueTree.Members = []
        for group in groups { members += self.members(of: group, message[group[0].number], depth: depth + 1) }
        let missing = message.filter { $0.value.isNullIfMissing && places[$0.key] == nil }
        count += missing.count
        return members + missing.map { .init($0.value.name, .null) }
    }

    private mutating func members(of group: [Field], _ known: ProtobufSchema.Field?, depth: Int) -> ValueTree.Members {
        guard let known, let field = typed(group, known.type, depth: depth) else {
            let values = group.map { guessed($0, depth: depth) }
            return [.init(number: group[0].number, values.count == 1 ? values[0] : .list(values))]
        }
        if case .scalar(.omitted) = known.type { return [] }
        // Kubernetes writes the fields that are not set too.
        if known.omitsEmpty, group.count == 1, group[0].isEmpty { return [] }
        guard known.name.isEmpty else { return [.init(known.name, field)] }
        // The numbers of the inner struct could be those of the outer one.
        return field.members.map { member in
            var member = member
            if member.isUnknown { member.name = "\(group[0].number).\(member.name)" }
            return member
        }
    }

    /// Nil if the fields do not have this type.
    private mutating func typed(_ group: [Field], _ type: ProtobufSchema.FieldType, depth: Int) -> ValueTree? {
        switch type {
        case .scalar(let scalar): return group.count == 1 ? value(of: group[0], scalar) : nil
        case .message(let name):
            guard group.count == 1, group[0].isBytes, let message = schema?[name] else { return nil }
            return .object(members(in: group[0].range, message, depth: depth))
        case .list(let element):
            let elements = group.compactMap { typed([$0], element, depth: depth) }
            return elements.count == group.count ? .list(elements) : nil
        case .map(let element):
            let members = group.compactMap { entry($0, element, depth: depth) }
            return members.count == group.count ? .object(members) : nil
        }
    }

    private mutating func entry(_ entry: Field, _ type: ProtobufSchema.FieldType, depth: Int) -> ValueTree.Member? {
        guard let parts = parts(of: entry, types: [2, 2]), let name = parts[0] else { return nil }
        return typed([parts[1] ?? Field(number: 2, type: 2)], type, depth: depth).map { .init(text(name.range), $0) }
    }

    private func value(of field: Field, _ scalar: ProtobufSchema.Scalar) -> ValueTree? {
        switch scalar {
        case .int: return field.type == 0 ? .literal("\(Int64(bitPattern: field.value))") : nil
        case .bool: return field.type == 0 ? .literal("\(field.value != 0)") : nil
        case .string, .omitted: return field.isBytes ? ValueTree(bytes[field.range]) : nil
        case .bytes: return field.isBytes ? .data(Array(bytes[field.range])) : nil
        case .time, .microtime: return time(field, hasFraction: scalar == .microtime)
        case .quantity: return parts(of: field, types: [2]).map { $0[0].map { ValueTree(bytes[$0.range]) } ?? .text("0") }
        case .intorstring:
            guard let parts = parts(of: field, types: [0, 0, 2]) else { return nil }
            return parts[0]?.value == 1 ? ValueTree(bytes[parts[2]?.range ?? 0..<0]) : .literal("\(Int64(bitPattern: parts[1]?.value ?? 0))")
        case .json:
            guard let parts = parts(of: field, types: [2]) else { return nil }
            guard let raw = parts[0], !raw.isEmpty else { return .null }
            let document = Array(bytes[raw.range])
            if document.starts(with: KubernetesCBOR.prefix) { return .object(KubernetesCBOR.members(of: document, isBrief: false)) }
            return ValueTree(json: document) ?? ValueTree(document[...])
        case .strings:
            let (items, rest) = fields(in: field.range)
            guard field.isBytes, rest.isEmpty, items.allSatisfy({ $0.number == 1 && $0.isBytes }) else { return nil }
            return .list(items.map { ValueTree(bytes[$0.range]) })
        }
    }

    /// The fields 1, 2, … of a small message, which have these wire types. Nil if it has anything else.
    private func parts(of message: Field, types: [UInt8]) -> [Field?]? {
        let (fields, rest) = fields(in: message.range)
        guard message.isBytes, rest.isEmpty else { return nil }
        var parts = [Field?](repeating: nil, count: types.count)
        for field in fields {
            let index = Int(field.number) - 1
            guard types.indices.contains(index), types[index] == field.type, parts[index] == nil else { return nil }
            parts[index] = field
        }
        return parts
    }

    /// Seconds since 1970, and nanoseconds.
    private func time(_ field: Field, hasFraction: Bool) -> ValueTree? {
        guard let parts = parts(of: field, types: [0, 0]) else { return nil }
        guard !field.isEmpty else { return .null }
        let (seconds, nanoseconds) = (parts[0]?.value ?? 0, parts[1]?.value ?? 0)
        guard seconds <= Self.secondsMax, nanoseconds < 1_000_000_000 else { return nil }
        var digits = [UInt8](repeating: 0, count: WallTime.microsecondsTextBytes)
        var span = digits.mutableSpan
        WallTime.write(microseconds: Int64(seconds * 1_000_000 + nanoseconds / 1000), to: &span)
        return .text(String(decoding: digits.dropLast(hasFraction ? 1 : 8), as: UTF8.self) + "Z")
    }

    private func text(_ range: Range<Int>) -> String { String(decoding: bytes[range], as: UTF8.self) }

    private mutating func guessed(_ field: Field, depth: Int) -> ValueTree {
        if field.type == 0 { return .literal("\(Int64(bitPattern: field.value))") }
        let content = bytes[field.range]
        // The only fixed type that Kubernetes has is the double, in the schemas of custom resources.
        if field.type == 1, case let number = Double(bitPattern: content.reversed().reduce(0) { $0 << 8 | UInt64($1) }), number.isFinite {
            return .literal("\(number)")
        }
        guard field.isBytes else { return .bytes(Array(content)) }
        let hasControls = content.contains { $0 < 0x20 && $0 != 0x09 && $0 != 0x0A && $0 != 0x0D }
        let plain = hasControls ? nil : String(validating: content, as: UTF8.self)
        // Many words are valid messages too. But the tag of field 1 is a line feed, with which a message without other controls must begin.
        if let plain, content.first != 0x0A { return .text(plain) }
        if depth < ValueTree.depthMax / 2, case let (fields, rest) = fields(in: field.range), rest.isEmpty,
            Self.isLikely(fields, isPlain: plain != nil)
        {
            return .object(members(fields, [:], depth: depth))
        }
        // An escape character alone, as in coloured output, leaves it text.
        return content.contains { $0 < 0x09 } ? .bytes(Array(content)) : ValueTree(content)
    }

    /// Kubernetes writes fields in the order of their numbers, which are small.
    private static func isLikely(_ fields: [Field], isPlain: Bool) -> Bool {
        zip(fields, fields.dropFirst()).allSatisfy { $0.number <= $1.number }
            && fields.allSatisfy { $0.number <= 200 && $0.type != 5 && ($0.isBytes || !isPlain) }
    }
}
