import CYAML
import EtcdBase

/// Reads the first document of a YAML text through libyaml's events, as etcd's reader (go-yaml v2) does.
@safe
package struct YAMLParser: ~Copyable {
    /// A node with its size and depth when all aliases in it are expanded.
    private struct Measured {
        var node: YAMLNode
        var bytes = YAMLParser.nodeBytes
        var height = 1

        mutating func count(_ child: Measured) {
            bytes += child.bytes
            height = max(height, child.height + 1)
        }
    }

    private let parser: UnsafeMutablePointer<yaml_parser_t>
    private let text: [UInt8]
    private var event = unsafe yaml_event_t()
    private var hasEvent = false
    private var anchors: [String: Measured] = [:]
    private var aliasedBytes = 0
    private var warnings: [YAMLError] = []
    private var laterRoots: [YAMLNode] = []

    private static let depthMax = 32
    private static let checkedDepthMax: Int = 100
    /// What all aliases together may expand to. A few lines of nested aliases can stand for billions of values.
    private static let aliasedBytesMax = 1 << 20
    /// What a value counts beyond its text.
    private static let nodeBytes = 16

    /// The content of the first document in `bytes`; an empty text is an empty map.
    package static func parse(_ bytes: [UInt8]) throws(YAMLError) -> YAMLNode { try document(bytes).root }

    /// The line of the first mistake in the syntax of any document; nil if there is none. Nothing is built, so only the depth is limited.
    package static func faultyLine(in bytes: [UInt8]) -> Int? {
        var parser = YAMLParser(bytes)
        return parser.skipAll(bytes)?.line
    }

    private mutating func skipAll(_ bytes: [UInt8]) -> YAMLError? {
        guard !bytes.isEmpty else { return nil }
        defer { dropEvent() }
        return unsafe bytes.withUnsafeBufferPointer { text in
            unsafe yaml_parser_set_input_string(parser, text.baseAddress, text.count)
            var depth: Int = 0
            do throws(YAMLError) {
                while try advance(before: YAML_STREAM_END_EVENT) {
                    switch unsafe event.type {
                    case YAML_SEQUENCE_START_EVENT, YAML_MAPPING_START_EVENT: depth += 1
                    case YAML_SEQUENCE_END_EVENT, YAML_MAPPING_END_EVENT: depth -= 1
                    default: break
                    }
                    // libyaml's time for each token grows with the depth.
                    guard depth <= Self.checkedDepthMax else { throw error("nested too deep") }
                }
            } catch { return error }
            return nil
        }
    }

    package static func document(_ bytes: [UInt8]) throws(YAMLError) -> YAMLDocument {
        var parser = YAMLParser(bytes)
        return try parser.read(bytes)
    }

    private init(_ text: [UInt8]) {
        self.text = text
        unsafe parser = .allocate(capacity: 1)
        unsafe parser.initialize(to: yaml_parser_t())
        precondition(unsafe yaml_parser_initialize(parser) == 1, "out of memory")
    }

    deinit {
        unsafe yaml_parser_delete(parser)
        unsafe parser.deallocate()
    }

    private mutating func read(_ bytes: [UInt8]) throws(YAMLError) -> YAMLDocument {
        // libyaml reads the text while it parses, so the text must stay in place until the end.
        let result: Result<YAMLNode, YAMLError> = unsafe bytes.withUnsafeBufferPointer { text in
            unsafe yaml_parser_set_input_string(parser, text.baseAddress, text.count)
            do throws(YAMLError) { return .success(try firstDocument()) } catch { return .failure(error) }
        }
        dropEvent()
        return YAMLDocument(root: try result.get(), warnings: warnings, laterRoots: laterRoots)
    }

    private mutating func firstDocument() throws(YAMLError) -> YAMLNode {
        try expect(YAML_STREAM_START_EVENT, "a document")
        try advance()
        guard unsafe event.type != YAML_STREAM_END_EVENT else { return YAMLNode(content: .mapping([]), line: 1) }
        guard unsafe event.type == YAML_DOCUMENT_START_EVENT else { throw error("a document is expected") }
        try advance()
        let root = try node(depth: 0).node
        try expect(YAML_DOCUMENT_END_EVENT, "the end of the document")
        let (end, ofFirst): (Int, [YAMLError]) = (line, warnings)
        let isReadable: Bool = (try? readRest()) != nil
        warnings = ofFirst
        if !isReadable || !laterRoots.isEmpty {
            warnings.append(YAMLError(line: end, reason: "the first document ends here, and what follows is ignored"))
        }
        return root
    }

    private mutating func readRest() throws(YAMLError) {
        while try advance(before: YAML_STREAM_END_EVENT) {
            switch unsafe event.type {
            case YAML_DOCUMENT_START_EVENT, YAML_DOCUMENT_END_EVENT: continue
            case YAML_SCALAR_EVENT where unsafe event.data.scalar.length == 0: continue
            default: laterRoots.append(try node(depth: 0).node)
            }
        }
    }

    /// The node that begins with the present event.
    private mutating func node(depth: Int) throws(YAMLError) -> Measured {
        guard depth < Self.depthMax else { throw error("nested more than \(Self.depthMax) deep") }
        let anchor: String?
        let measured: Measured
        switch unsafe event.type {
        case YAML_SCALAR_EVENT:
            anchor = unsafe Self.string(event.data.scalar.anchor)
            measured = Measured(node: YAMLNode(content: try scalar(), line: line), bytes: Self.nodeBytes + (unsafe event.data.scalar.length))
        case YAML_SEQUENCE_START_EVENT:
            anchor = unsafe Self.string(event.data.sequence_start.anchor)
            measured = try sequence(depth: depth)
        case YAML_MAPPING_START_EVENT:
            anchor = unsafe Self.string(event.data.mapping_start.anchor)
            measured = try mapping(depth: depth)
        case YAML_ALIAS_EVENT:
            return try alias(depth: depth)
        default:
            throw error("a value is expected")
        }
        if let anchor { anchors[anchor] = measured }
        return measured
    }

    /// Shares the anchored node: nothing is copied.
    private mutating func alias(depth: Int) throws(YAMLError) -> Measured {
        let name = unsafe Self.string(event.data.alias.anchor) ?? ""
        guard var measured = anchors[name] else {
            throw error("no value before the alias *\(name) has the anchor &\(name); put a text that begins with * in quotes")
        }
        aliasedBytes += measured.bytes
        guard aliasedBytes <= Self.aliasedBytesMax else {
            throw error("with *\(name), aliases expand to more than \(Self.aliasedBytesMax >> 20) MiB; use fewer or smaller ones")
        }
        guard depth + measured.height <= Self.depthMax else { throw error("nested more than \(Self.depthMax) deep") }
        measured.node.line = line
        return measured
    }

    private mutating func sequence(depth: Int) throws(YAMLError) -> Measured {
        var measured = Measured(node: YAMLNode(content: .sequence([]), line: line))
        var items: [YAMLNode] = []
        while try advance(before: YAML_SEQUENCE_END_EVENT) {
            let item = try node(depth: depth + 1)
            measured.count(item)
            items.append(item.node)
        }
        measured.node.content = .sequence(items)
        return measured
    }

    private mutating func mapping(depth: Int) throws(YAMLError) -> Measured {
        var measured = Measured(node: YAMLNode(content: .mapping([]), line: line))
        var mapping = YAMLMapping()
        while try advance(before: YAML_MAPPING_END_EVENT) {
            let key = try node(depth: depth + 1)
            let line = key.node.line
            guard case .scalar(let name, let isPlain) = key.node.content else { throw YAMLError(line: line, reason: "a key must be a string") }
            try advance()
            let value = try node(depth: depth + 1)
            measured.count(key)
            measured.count(value)
            if isPlain, name == "<<" {
                try mapping.merge(value.node, line: line)
            } else {
                mapping.add(.init(key: name, line: line, value: value.node))
            }
        }
        warnings += mapping.warnings
        measured.node.content = .mapping(mapping.pairs)
        return measured
    }

    private func scalar() throws(YAMLError) -> YAMLNode.Content {
        let scalar = unsafe event.data.scalar
        var bytes = unsafe Array(UnsafeBufferPointer(start: scalar.value, count: scalar.length))
        var isPlain = false
        switch unsafe Self.string(scalar.tag)?.trimmingPrefix("tag:yaml.org,2002:") {
        case nil: isPlain = unsafe scalar.style == YAML_PLAIN_SCALAR_STYLE
        case "bool", "int", "float", "null", "merge": isPlain = true
        case "binary":
            guard let decoded = Base64.decode(bytes.filter { $0 > UInt8(ascii: " ") }) else { throw error("a !!binary value is not base64") }
            bytes = decoded
        default: break
        }
        guard !bytes.contains(0), let text = String(validating: bytes, as: UTF8.self) else { throw error("a string is not UTF-8, or has a NUL") }
        return .scalar(text, isPlain: isPlain)
    }

    private static func string(_ pointer: UnsafeMutablePointer<yaml_char_t>?) -> String? {
        unsafe pointer.map { unsafe String(cString: $0) }
    }

    private mutating func expect(_ type: yaml_event_type_t, _ what: String) throws(YAMLError) {
        try advance()
        guard unsafe event.type == type else { throw error("\(what) is expected") }
    }

    /// False when the next event is `end`.
    private mutating func advance(before end: yaml_event_type_t) throws(YAMLError) -> Bool {
        try advance()
        return unsafe event.type != end
    }

    private mutating func advance() throws(YAMLError) {
        dropEvent()
        guard unsafe yaml_parser_parse(parser, &event) == 1 else { throw failure }
        hasEvent = true
    }

    private var failure: YAMLError {
        let problem = unsafe parser.pointee.problem.map { unsafe String(cString: $0) } ?? "not YAML"
        guard unsafe parser.pointee.error != YAML_READER_ERROR else {
            // For a wrong encoding libyaml knows only the offset.
            let offset = unsafe parser.pointee.problem_offset
            return YAMLError(line: text.prefix(offset).count { $0 == UInt8(ascii: "\n") } + 1, reason: problem + "; save the file as UTF-8 text")
        }
        let line = unsafe Int(clamping: parser.pointee.problem_mark.line) + 1
        return YAMLError(line: line, reason: problem + hint(line: line))
    }

    /// Names a cause that an editor does not show. libyaml notices some only on the next line.
    private func hint(line: Int) -> String {
        let lines = text.split(separator: UInt8(ascii: "\n"), maxSplits: line, omittingEmptySubsequences: false)
        for (index, bytes) in lines.prefix(line).enumerated().suffix(2).reversed() {
            let characters = String(decoding: bytes, as: UTF8.self)
            if characters.prefix(while: \.isWhitespace).contains("\t") { return "; indent with spaces, not with tabs" }
            if characters.contains("\u{A0}") { return "; replace the no-break space on line \(index + 1) with an ordinary one" }
        }
        return ""
    }

    private mutating func dropEvent() {
        guard hasEvent else { return }
        hasEvent = false
        unsafe yaml_event_delete(&event)
    }

    private var line: Int { unsafe Int(clamping: event.start_mark.line) + 1 }

    private func error(_ reason: String) -> YAMLError { YAMLError(line: line, reason: reason) }
}
