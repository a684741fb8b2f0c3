/// Emits one message: the owned struct with its codec, the types declared inside it, and its view if it has one.
struct MessageEmitter {
    /// The messages that get no code, because no program uses them or because their module has a codec of its own for them.
    private static let omitted: Set<String> = [
        "Etcdserverpb.EmptyResponse", "Leasepb.LeaseInternalRequest", "Leasepb.LeaseInternalResponse", "Membershippb.Member",
        "Membershippb.RaftAttributes", "Raftpb.HardState", "Walpb.Record",
    ]

    let message: MessageDescriptor
    let file: ProtoFileDescriptor
    let packages: Set<String>
    /// Qualified Swift name.
    let name: String
    let fields: [Field]

    init(_ message: MessageDescriptor, in file: ProtoFileDescriptor, inside parent: String, packages: Set<String>) {
        self.message = message
        self.file = file
        self.packages = packages
        name = parent + "." + Names.type(message.name)
        precondition(message.oneofs.count <= 1, "\(name) has several oneofs, which MessageSchema cannot tell apart")
        fields = message.fields.map { Field($0, of: message, in: file, packages: packages) }
    }

    /// The protocol that has the codec, if many messages have these fields.
    private var sharedCodec: String? {
        guard let only = fields.first else { return "FieldlessMessage" }
        let header: String = "package var header: Etcdserverpb.ResponseHeader?"
        return fields.count == 1 && only.descriptor.number == 1 && only.declaration == header ? "HeaderOnlyMessage" : nil
    }

    func emit(into out: inout SourceText) {
        guard !Self.omitted.contains(name) else { return }
        let hasView = ViewEmitter.messages.contains(name)
        out.line()
        out.block("extension \(name.prefix(upTo: name.lastIndex(of: ".")!))") { out in
            if hasView || !message.enums.isEmpty { out.line("@usableFromInline") }
            out.block("package struct \(Names.type(message.name)): \(sharedCodec ?? "WireMessage")") { out in
                emitStorage(into: &out)
                out.line("package init() {}")
                guard sharedCodec == nil else { return }
                emitMerge(into: &out)
                emitSize(into: &out)
                emitEncode(into: &out)
                let names: String = fields.map(\.jsonNames).joined(separator: ",")
                out.line("package static let schema = MessageSchema(\"\(names)\", [\(fields.map(\.schema).joined(separator: ", "))])")
            }
        }
        for declared in message.enums { EnumEmitter(declared, inside: name).emit(into: &out) }
        for nested in message.messages { MessageEmitter(nested, in: file, inside: name, packages: packages).emit(into: &out) }
        if hasView { ViewEmitter(name: name, fields: fields).emit(into: &out) }
    }

    private func emitStorage(into out: inout SourceText) {
        var seen: Set<String> = []
        for field in fields {
            if let declaration = field.declaration { out.line(declaration) }
            if case .oneof(let oneof) = field.presence, seen.insert(oneof).inserted {
                let type = oneof.prefix(1).uppercased() + oneof.dropFirst()
                out.line("package var \(oneof): \(type)?")
                out.block("package enum \(type): Sendable, Equatable") { out in
                    for field in fields {
                        if case .oneof(oneof) = field.presence { out.line("case \(field.name)(\(field.elementType))") }
                    }
                }
            }
        }
    }

    private func emitMerge(into out: inout SourceText) {
        out.block("package mutating func merge(_ cursor: inout FieldCursor, _ span: RawSpan) throws(WireError)") { out in
            out.block("while !cursor.isAtEnd") { out in
                out.line("let tag = try cursor.tag(span)")
                out.line("switch tag.number {")
                for field in fields { emitMerge(field, into: &out) }
                out.line("default: try cursor.skip(span, tag)")
                out.line("}")
            }
        }
    }

    private func emitMerge(_ field: Field, into out: inout SourceText) {
        let head = "case \(field.descriptor.number):"
        let read = "try cursor.\(field.implicitLabel)(span, tag)"
        let property = "self.\(field.name)"
        switch (field.presence, field.kind) {
        case (.implicit, .message), (.always, .message), (.optional, .message):
            out.line("\(head) try cursor.message(span, tag, into: &\(property))")
        case (.implicit, _), (.always, _), (.optional, _): out.line("\(head) \(property) = \(read)")
        case (.repeated, .message): out.line("\(head) try cursor.message(span, tag, appendingTo: &\(property))")
        case (.repeated, .string), (.repeated, .bytes): out.line("\(head) \(property).append(\(read))")
        case (.repeated, _): out.line("\(head) try cursor.\(field.implicitLabel)s(span, tag, into: &\(property))")
        case (.oneof(let oneof), .message):
            out.line(head)
            out.line("    var value = \(field.zero)")
            // The present value is moved out. As a copy, it would be copied again with each of a thousand occurrences.
            out.line("    if case .\(field.name)(let present)? = self.\(oneof) { (value, self.\(oneof)) = (present, nil) }")
            out.line("    try cursor.message(span, tag, into: &value)")
            out.line("    self.\(oneof) = .\(field.name)(value)")
        case (.oneof(let oneof), _): out.line("\(head) self.\(oneof) = .\(field.name)(\(read))")
        }
    }

    private func emitSize(into out: inout SourceText) {
        out.block("package var encodedSize: Int") { out in
            out.line("var size = 0")
            for field in fields { emitField(field, call: { "size &+= FieldSize.of(\($0))" }, into: &out) }
            out.line("return size")
        }
    }

    private func emitEncode(into out: inout SourceText) {
        out.block("package func encode(into buffer: inout ByteBuffer)") { out in
            for field in fields { emitField(field, call: { "buffer.field(\($0))" }, into: &out) }
        }
    }

    /// One field's size or bytes: `FieldSize` and `ByteBuffer` take the same arguments.
    private func emitField(_ field: Field, call: @escaping (String) -> String, into out: inout SourceText) {
        let property = "self.\(field.name)"
        let always = { (value: String) in call("\(field.tag), always: \(field.wireValue(value))") }
        switch (field.presence, field.kind) {
        case (.always, _): out.line(always(property))
        case (.implicit, _), (.optional, .message): out.line(call("\(field.tag), \(field.implicitLabel): \(property)"))
        case (.optional, _): out.line("if let value = \(property) { \(always("value")) }")
        case (.repeated, .uint64) where field.isPacked: out.line(call("\(field.tag), packed: \(property)"))
        case (.repeated, .enumeration) where field.isPacked:
            out.line(call("\(field.tag), packed: \(property).map { UInt64(bitPattern: Int64($0.rawValue)) }"))
        case (.repeated, _): out.line("for value in \(property) { \(always("value")) }")
        case (.oneof(let oneof), _): out.line("if case .\(field.name)(let value)? = self.\(oneof) { \(always("value")) }")
        }
    }
}
