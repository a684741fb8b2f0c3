import CYAML
import EtcdBase
import TextFormats

/// Writes YAML as go-yaml v2 does, which is a port of libyaml. Decides the order of keys and which texts need quotes; libyaml does the rest.
@safe struct YAMLEmitter: ~Copyable {
    private final class Output { var bytes: [UInt8] = [] }

    private let emitter = UnsafeMutablePointer<yaml_emitter_t>.allocate(capacity: 1)
    private let output = Output()

    static func text(of value: MetadataValue) -> [UInt8] {
        let emitter = YAMLEmitter()
        unsafe emitter.emit { unsafe yaml_stream_start_event_initialize($0, YAML_UTF8_ENCODING) }
        unsafe emitter.emit { unsafe yaml_document_start_event_initialize($0, nil, nil, nil, 1) }
        emitter.write(value)
        // This flushes. The end of the stream is left out, because it may add a line with three dots.
        unsafe emitter.emit { unsafe yaml_document_end_event_initialize($0, 1) }
        return emitter.output.bytes
    }

    private init() {
        precondition(unsafe yaml_emitter_initialize(emitter) == 1, "no memory for YAML")
        unsafe yaml_emitter_set_unicode(emitter, 1)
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
        let isDone = unsafe initialize(&event) == 1 && yaml_emitter_emit(emitter, &event) == 1
        precondition(isDone, "the events are in order, and their texts are UTF-8")
    }

    private func write(_ value: MetadataValue) {
        switch value {
        case .text(let bytes): write(text: bytes)
        case .literal(let text): write(scalar: Array(text.utf8), YAML_PLAIN_SCALAR_STYLE)
        case .null: write(.literal("null"))
        case .list(let items):
            unsafe emit { unsafe yaml_sequence_start_event_initialize($0, nil, nil, 1, YAML_BLOCK_SEQUENCE_STYLE) }
            for item in items { write(item, keepsOrder: true) }
            unsafe emit { unsafe yaml_sequence_end_event_initialize($0) }
        case .object: write(value, keepsOrder: false)
        }
    }

    /// The items of a list are records, whose fields have an order of their own.
    private func write(_ object: MetadataValue, keepsOrder: Bool) {
        guard case .object(let members) = object else { return write(object) }
        let keyed = members.map { (key: Array(String(decoding: $0.name, as: UTF8.self).unicodeScalars), member: $0) }
        unsafe emit { unsafe yaml_mapping_start_event_initialize($0, nil, nil, 1, YAML_BLOCK_MAPPING_STYLE) }
        for (_, member) in keepsOrder ? keyed : keyed.sorted(by: { Self.isInOrder($0.key, $1.key) }) {
            write(text: member.name)
            write(member.value)
        }
        unsafe emit { unsafe yaml_mapping_end_event_initialize($0) }
    }

    private func write(text bytes: [UInt8]) {
        guard let text = String(validating: bytes, as: UTF8.self) else { return write(binary: bytes) }
        let style =
            Self.isOtherType(text) ? YAML_DOUBLE_QUOTED_SCALAR_STYLE : bytes.contains(0x0A) ? YAML_LITERAL_SCALAR_STYLE : YAML_PLAIN_SCALAR_STYLE
        write(scalar: bytes, style)
    }

    private func write(binary bytes: [UInt8]) {
        let lineBytes = 70
        var buffer = ByteBuffer()
        Base64.encode(bytes, into: &buffer)
        let digits = buffer.span.array
        let lines = stride(from: 0, to: digits.count, by: lineBytes).flatMap { digits[$0...].prefix(lineBytes) + [0x0A] }
        let isLong = digits.count >= lineBytes
        write(scalar: isLong ? lines : digits, isLong ? YAML_LITERAL_SCALAR_STYLE : YAML_PLAIN_SCALAR_STYLE, tag: "tag:yaml.org,2002:binary")
    }

    private func write(scalar bytes: [UInt8], _ style: yaml_scalar_style_t, tag: String? = nil) {
        unsafe emit { event in
            guard let tag else { return unsafe yaml_scalar_event_initialize(event, nil, nil, bytes + [0], Int32(bytes.count), 1, 1, style) }
            return unsafe yaml_scalar_event_initialize(event, nil, tag, bytes, Int32(bytes.count), 0, 0, style)
        }
    }

    // MARK: go-yaml's rules

    private static let words: Set<Substring> = Set(
        """
        y Y yes Yes YES true True TRUE on On ON n N no No NO false False FALSE off Off OFF ~ null Null NULL
        .nan .NaN .NAN .inf .Inf .INF +.inf +.Inf +.INF -.inf -.Inf -.INF
        """.split(whereSeparator: \.isWhitespace))

    /// Without quotes, a reader of YAML 1.1 would take it for null, a truth value or a number.
    private static func isOtherType(_ text: String) -> Bool {
        guard let first = text.first, !words.contains(text[...]) else { return true }
        guard "0123456789+-.".contains(first) else { return false }
        let plain = text.filter { $0 != "_" }
        let isDecimal = plain.allSatisfy("0123456789+-.eE".contains) && Double(plain)?.isFinite == true
        let isInfinite = ["+inf", "-inf", "+infinity", "-infinity"].contains(plain.lowercased())
        return isDecimal || isInfinite || GoInteger.signed(plain) != nil || (try? GoText.uint(plain)) != nil || isSexagesimal(text)
    }

    /// Such as `1:30` or `-12:05:59.5`.
    private static func isSexagesimal(_ text: String) -> Bool {
        let halves = text.dropFirst(text.hasPrefix("-") || text.hasPrefix("+") ? 1 : 0).split(separator: ".", omittingEmptySubsequences: false)
        let parts = halves[0].split(separator: ":", omittingEmptySubsequences: false)
        guard halves.count <= 2, parts.count > 1, parts[0].first.map("0123456789".contains) == true else { return false }
        return ([parts[0]] + halves.dropFirst()).joined().allSatisfy("0123456789_".contains)
            && parts.dropFirst().allSatisfy { $0.count <= 2 && $0.allSatisfy("0123456789".contains) && (Int($0) ?? 60) < 60 }
    }

    /// At the first difference, letters come last, and digits count as a number: 2 is before 10.
    private static func isInOrder(_ one: [Unicode.Scalar], _ other: [Unicode.Scalar]) -> Bool {
        guard let index = zip(one, other).enumerated().first(where: { $0.element.0 != $0.element.1 })?.offset else { return one.count < other.count }
        func rank(_ key: [Unicode.Scalar]) -> (Int, Int64, Int, UInt32) {
            guard !Character(key[index]).isLetter else { return (1, 0, 0, key[index].value) }
            let digits = key[index...].prefix { ("0"..."9").contains($0) }
            return (0, digits.reduce(0) { $0 &* 10 &+ Int64($1.value - 0x30) }, digits.count, key[index].value)
        }
        return rank(one) < rank(other)
    }
}
