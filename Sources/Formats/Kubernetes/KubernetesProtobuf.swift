import EtcdBase
import EtcdWire

/// Decodes an object in protobuf: a `runtime.Unknown` with the version, the kind and the object's own message. Fields that `ProtobufSchema` does not
/// name get their numbers, and their types are guessed.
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
    }

    private let bytes: [UInt8]
    private var count = 0

    static func members(of value: [UInt8], isBrief: Bool) -> KubernetesField.Members {
        var tree = KubernetesProtobuf(bytes: value)
        let (outer, rest) = tree.fields(in: prefix.count..<value.count)
        func part(_ number: UInt32, of fields: [Field]) -> Range<Int> { fields.first { $0.number == number && $0.isBytes }?.range ?? 0..<0 }
        let type = tree.fields(in: part(1, of: outer)).fields
        var members: KubernetesField.Members = []
        for (number, name) in [(1 as UInt32, "apiVersion"), (2, "kind")] where !part(number, of: type).isEmpty {
            members.append((name, KubernetesField(value[part(number, of: type)])))
        }
        if isBrief {
            let metadata = tree.fields(in: part(1, of: tree.fields(in: part(2, of: outer), upTo: 1).fields), upTo: 3).fields
            let names = [("name", KubernetesField(value[part(1, of: metadata)])), ("namespace", KubernetesField(value[part(3, of: metadata)]))]
            return metadata.isEmpty ? members : members + [("metadata", .object(names))]
        }
        let isSecret = value[part(2, of: type)].elementsEqual("Secret".utf8)
        members += tree.members(in: part(2, of: outer), isSecret ? ProtobufSchema.secret : ProtobufSchema.object, depth: 0)
        let isWhole = rest.isEmpty && outer.contains { $0.number == 2 && $0.isBytes }
        return isWhole || members.last?.name == "undecoded" ? members : members + [KubernetesField.undecoded(value[...])]
    }

    /// The fields up to the first with the number `last`, or the first that is malformed; and the bytes from there on.
    private func fields(in range: Range<Int>, upTo last: UInt32 = .max) -> (fields: [Field], rest: Range<Int>) {
        var (fields, start) = ([Field](), range.lowerBound)
        while start < range.upperBound, fields.last?.number != last, count + fields.count < KubernetesField.countMax,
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

    private mutating func members(in range: Range<Int>, _ schema: ProtobufSchema.Message, depth: Int) -> KubernetesField.Members {
        let (fields, rest) = fields(in: range)
        return members(fields, schema, depth: depth) + (rest.isEmpty ? [] : [KubernetesField.undecoded(bytes[rest])])
    }

    /// Fields with the same number become one member.
    private mutating func members(_ fields: [Field], _ schema: ProtobufSchema.Message, depth: Int) -> KubernetesField.Members {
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
        var members: KubernetesField.Members = []
        for group in groups {
            if let (name, type) = schema[group[0].number], let field = typed(group, type, depth: depth + 1) {
                if case .omitted = type { continue }
                // Kubernetes writes the fields that are not set too.
                if group.count > 1 || group[0].value != 0 || !group[0].range.isEmpty { members.append((name, field)) }
            } else {
                let values = group.map { guessed($0, depth: depth + 1) }
                members.append(("\(group[0].number)", values.count == 1 ? values[0] : .list(values)))
            }
        }
        return members
    }

    /// Nil if the fields do not have this type.
    private mutating func typed(_ group: [Field], _ type: ProtobufSchema.FieldType, depth: Int) -> KubernetesField? {
        let only = group.count == 1 ? group[0] : nil
        switch type {
        case .number: return only?.type == 0 ? guessed(group[0], depth: depth) : nil
        case .flag: return only?.type == 0 ? .literal("\(group[0].value != 0)") : nil
        case _ where !group.allSatisfy(\.isBytes): return nil
        case .text: return only.map { KubernetesField(bytes[$0.range]) }
        case .time: return only.flatMap(time)
        case .message(let schema): return only.map { .object(members(in: $0.range, schema, depth: depth)) }
        case .list(let element): return .list(group.compactMap { typed([$0], element, depth: depth) })
        case .map: return map(group)
        case .omitted: return .literal("null")
        }
    }

    private func map(_ entries: [Field]) -> KubernetesField? {
        var members: KubernetesField.Members = []
        for entry in entries {
            let (parts, rest) = fields(in: entry.range)
            guard rest.isEmpty, parts.allSatisfy(\.isBytes), parts.map(\.number) == [1, 2] || parts.map(\.number) == [1] else { return nil }
            members.append((String(decoding: bytes[parts[0].range], as: UTF8.self), KubernetesField(parts.count == 2 ? bytes[parts[1].range] : [])))
        }
        return .object(members)
    }

    /// Seconds since 1970, and nanoseconds that Kubernetes ignores.
    private func time(_ field: Field) -> KubernetesField? {
        let (parts, rest) = fields(in: field.range)
        let seconds = parts.first { $0.number == 1 }?.value ?? 0
        guard rest.isEmpty, parts.allSatisfy({ $0.type == 0 }), seconds < UInt64(Int64.max / 1_000_000_000) else { return nil }
        return .text(WallTime.shortest(Int64(seconds) * 1_000_000_000))
    }

    private mutating func guessed(_ field: Field, depth: Int) -> KubernetesField {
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
        if depth < KubernetesField.depthMax / 2, case let (fields, rest) = fields(in: field.range), rest.isEmpty,
            Self.isLikely(fields, isPlain: plain != nil)
        {
            return .object(members(fields, [:], depth: depth))
        }
        // An escape character alone, as in coloured output, leaves it text.
        return content.contains { $0 < 0x09 } ? .bytes(Array(content)) : KubernetesField(content)
    }

    /// Kubernetes writes fields in the order of their numbers, which are small.
    private static func isLikely(_ fields: [Field], isPlain: Bool) -> Bool {
        zip(fields, fields.dropFirst()).allSatisfy { $0.number <= $1.number }
            && fields.allSatisfy { $0.number <= 200 && $0.type != 5 && ($0.isBytes || !isPlain) }
    }
}
