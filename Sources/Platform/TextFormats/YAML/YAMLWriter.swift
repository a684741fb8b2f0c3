import CYAML
import EtcdBase

/// Writes YAML as kubectl and other users of go-yaml v2 do, which is a port of libyaml. Decides which texts need quotes; libyaml does the rest.
///
/// The result is safe for a terminal: invisible characters are escaped.
@safe package struct YAMLWriter: ~Copyable {
    private final class Output { var bytes: [UInt8] = [] }

    private let emitter: UnsafeMutablePointer<yaml_emitter_t> = .allocate(capacity: 1)
    private let output: Output = Output()
    /// An estimate, because libyaml holds its output back.
    private var bytesLeft: Int
    private var hasInvisibleCharacters: Bool = false
    private var isOnlyForGo: Bool = true

    /// Each line has its end. No further member or element begins after `bytesMax`. `folds`: long lines are broken at spaces.
    package static func text(of value: ValueTree, folds: Bool = true, isOnlyForGo: Bool = true, bytesMax: Int = .max) -> [UInt8] {
        var writer: YAMLWriter = .init(folds: folds, bytesMax: bytesMax)
        writer.isOnlyForGo = isOnlyForGo
        unsafe writer.emit { unsafe yaml_stream_start_event_initialize($0, YAML_UTF8_ENCODING) }
        unsafe writer.emit { unsafe yaml_document_start_event_initialize($0, nil, nil, nil, 1) }
        writer.write(value, indent: 0)
        // This flushes. The end of the stream is left out, because it may add a line with three dots.
        unsafe writer.emit { unsafe yaml_document_end_event_initialize($0, 1) }
        guard writer.hasInvisibleCharacters else { return writer.output.bytes }
        return String(decoding: writer.output.bytes, as: UTF8.self).unicodeScalars.flatMap { Array((isInvisible($0) ? escape($0) : String($0)).utf8) }
    }

    private init(folds: Bool, bytesMax: Int) {
        bytesLeft = bytesMax
        precondition(unsafe yaml_emitter_initialize(emitter) == 1, "no memory for YAML")
        unsafe yaml_emitter_set_unicode(emitter, 1)
        if !folds { unsafe yaml_emitter_set_width(emitter, -1) }
        unsafe yaml_emitter_set_output(
            emitter,
            { output, bytes, count in
                guard let output = unsafe output else { return 0 }
                unsafe Unmanaged<Output>.fromOpaque(output).takeUnretainedValue().bytes += UnsafeBufferPointer(start: bytes, count: count)
                return 1
            }, Unmanaged.passUnretained(output).toOpaque())
    }

    deinit {
        unsafe yaml_emitter_delete(emitter)
        unsafe emitter.deallocate()
    }

    private func emit(_ initialize: (UnsafeMutablePointer<yaml_event_t>) -> Int32) {
        var event = unsafe yaml_event_t()
        let isDone: Bool = unsafe initialize(&event) == 1 && yaml_emitter_emit(emitter, &event) == 1
        precondition(isDone, "the events are in order, and their texts are UTF-8")
    }

    private mutating func write(_ value: ValueTree, indent: Int) {
        bytesLeft -= indent + 2
        switch value {
        case .text(let text): write(text, indent: indent)
        case .data(let bytes): write(Base64.text(bytes), indent: indent)
        case .bytes(let bytes): write(scalar: Array(Base64.text(bytes).utf8), YAML_PLAIN_SCALAR_STYLE, tag: "tag:yaml.org,2002:binary")
        case .literal(let text): write(scalar: Array(text.utf8), YAML_PLAIN_SCALAR_STYLE)
        case .masked(let value): write(scalar: Array(value.mask.utf8), YAML_PLAIN_SCALAR_STYLE)
        case .list(let elements):
            unsafe emit { unsafe yaml_sequence_start_event_initialize($0, nil, nil, 1, YAML_BLOCK_SEQUENCE_STYLE) }
            for (position, element) in elements.enumerated() where position == 0 || bytesLeft > 0 { write(element, indent: indent + 2) }
            unsafe emit { unsafe yaml_sequence_end_event_initialize($0) }
        case .object(let members):
            unsafe emit { unsafe yaml_mapping_start_event_initialize($0, nil, nil, 1, YAML_BLOCK_MAPPING_STYLE) }
            for (position, member) in members.enumerated() where position == 0 || bytesLeft > 0 {
                write(member.isUnknown ? .literal(member.name) : ValueTree(member.key[...]), indent: 0)
                write(member.value, indent: indent + 2)
            }
            unsafe emit { unsafe yaml_mapping_end_event_initialize($0) }
        }
    }

    private mutating func write(_ text: String, indent: Int) {
        let bytes: [UInt8] = Array(text.utf8)
        let lineCount: Int = bytes.count { $0 == 0x0A }
        // Each line is indented, which could multiply the length of a text that is deep in the tree.
        let isTooLong: Bool = bytes.count { $0 == 0x0A || $0 == 0x20 } * indent > max(bytesLeft, 1 << 20)
        if isTooLong { unsafe emitter.pointee.best_width = .max }
        let isPartlyInvisible: Bool = bytes.contains { $0 >= 0x80 } && text.unicodeScalars.contains(where: Self.isInvisible)
        hasInvisibleCharacters = hasInvisibleCharacters || isPartlyInvisible
        let needsQuotes: Bool = isPartlyInvisible || (lineCount > 0 ? isTooLong : YAMLScalar.hasAnotherType(text, isOnlyForGo: isOnlyForGo))
        if !needsQuotes { bytesLeft -= lineCount * indent }
        write(scalar: bytes, needsQuotes ? YAML_DOUBLE_QUOTED_SCALAR_STYLE : lineCount > 0 ? YAML_LITERAL_SCALAR_STYLE : YAML_PLAIN_SCALAR_STYLE)
    }

    private mutating func write(scalar bytes: [UInt8], _ style: yaml_scalar_style_t, tag: String? = nil) {
        bytesLeft -= bytes.count
        unsafe emit { event in
            guard let tag else { return unsafe yaml_scalar_event_initialize(event, nil, nil, bytes + [0], Int32(bytes.count), 1, 1, style) }
            return unsafe yaml_scalar_event_initialize(event, nil, tag, bytes, Int32(bytes.count), 0, 0, style)
        }
    }

    /// libyaml escapes only control characters.
    private static func isInvisible(_ scalar: Unicode.Scalar) -> Bool { !scalar.isASCII && !GoText.isPrintable(scalar) }

    private static func escape(_ scalar: Unicode.Scalar) -> String {
        scalar == "\u{A0}"
            ? #"\_"# : (scalar.value < 0x100 ? #"\x"# : #"\u"#) + GoText.hex(UInt64(scalar.value), width: scalar.value < 0x100 ? 2 : 4).uppercased()
    }
}
