import TextFormats

/// Builds the syntax tree of a file and of the templates that it defines. Pipelines are in `TemplateParser+Pipeline.swift`.
struct TemplateParser {
    /// What follows the nodes of a block.
    private enum Ending { case end, otherwise, file }

    let functions: [String: GoFunction]
    private let tokens: [TemplateToken]
    private var index = 0
    private var loops = 0
    private var nesting = 0
    /// The variables in scope.
    var scope = [TemplateVariable.rootID]
    var variableIDs = ["$": TemplateVariable.rootID]
    var stringLiterals: [[UInt8]] = []
    private(set) var definitions: [[UInt8]: [TemplateNode]] = [:]

    init(_ source: [UInt8], functions: [String: GoFunction]) throws(PlacedFailure) {
        tokens = try TemplateLexer.tokens(of: source)
        self.functions = functions
    }

    /// The text outside of all definitions becomes the template `name`.
    mutating func parseFile(as name: [UInt8]) throws(PlacedFailure) {
        let (nodes, ending, offset) = try parseNodes()
        guard ending == .file else { throw PlacedFailure("unexpected {{\(ending == .end ? "end" : "else")}}: no block is open here", at: offset) }
        try define(name, nodes, at: 0)
    }

    // MARK: Tokens

    func peek(_ distance: Int = 0) -> TemplateToken { tokens[min(index + distance, tokens.count - 1)] }

    @discardableResult
    mutating func next() -> TemplateToken {
        defer { index += 1 }
        return peek()
    }

    func unexpected(_ token: TemplateToken, in context: String) -> PlacedFailure {
        PlacedFailure("unexpected \(token.description) in \(context)", at: token.offset)
    }

    private mutating func expectClose(_ keyword: String) throws(PlacedFailure) {
        let token = next()
        guard token.isClose else { throw unexpected(token, in: "{{\(keyword)}}") }
    }

    mutating func enter(at offset: Int) throws(PlacedFailure) {
        nesting += 1
        guard nesting > TemplateLimits.nestingMax else { return }
        throw PlacedFailure("blocks and parentheses are nested deeper than the limit of \(TemplateLimits.nestingMax) levels", at: offset)
    }

    mutating func leave() { nesting -= 1 }

    // MARK: Blocks

    /// Reads through `{{end}}`, through the word of `{{else`, or to the end of the file.
    private mutating func parseNodes() throws(PlacedFailure) -> (nodes: [TemplateNode], ending: Ending, offset: Int) {
        var nodes: [TemplateNode] = []
        while true {
            let token = next()
            if case .end = token.kind { return (nodes, .file, token.offset) }
            if case .text(let text) = token.kind {
                nodes.append(.text(text, offset: token.offset))
            } else if peek().isWord("end") || peek().isWord("else") {
                guard next().isWord("end") else { return (nodes, .otherwise, token.offset) }
                try expectClose("end")
                return (nodes, .end, token.offset)
            } else if let node = try parseAction(at: token.offset) {
                nodes.append(node)
            }
        }
    }

    /// Nil for a definition.
    private mutating func parseAction(at offset: Int) throws(PlacedFailure) -> TemplateNode? {
        guard case .word(let keyword) = peek().kind, Self.actionKeywords.contains(keyword) else { return .action(try parsePipeline(in: "command")) }
        next()
        switch keyword {
        case "if", "with": return try parseChoice(keyword, at: offset)
        case "range": return try parseRange(at: offset)
        case "template", "block", "define": return try parseNamed(keyword, at: offset)
        default:
            try expectClose(keyword)
            guard loops > 0 else { throw PlacedFailure("{{\(keyword)}} outside {{range}}", at: offset) }
            return keyword == "break" ? .breakLoop : .continueLoop
        }
    }

    static let actionKeywords: Set = ["if", "with", "range", "template", "block", "define", "break", "continue", "else", "end"]

    /// The nodes of the block that `keyword` has opened at `offset`.
    private mutating func parseBody(_ keyword: String, at offset: Int, allowsElse: Bool) throws(PlacedFailure) -> ([TemplateNode], hasElse: Bool) {
        try enter(at: offset)
        defer { leave() }
        let (nodes, ending, endOffset) = try parseNodes()
        if ending == .file { throw PlacedFailure("unexpected EOF: this {{\(keyword)}} has no {{end}}", at: offset) }
        if ending == .otherwise, !allowsElse { throw PlacedFailure("unexpected {{else}} in {{\(keyword)}}; expected {{end}}", at: endOffset) }
        return (nodes, ending == .otherwise)
    }

    private mutating func parseElse(_ keyword: String, at offset: Int) throws(PlacedFailure) -> [TemplateNode] {
        guard peek().isClose else { throw unexpected(peek(), in: "the {{else}} of {{\(keyword)}}") }
        next()
        return try parseBody(keyword, at: offset, allowsElse: false).0
    }

    private mutating func parseChoice(_ keyword: String, at offset: Int) throws(PlacedFailure) -> TemplateNode {
        let outer = scope.count
        defer { scope.removeLast(scope.count - outer) }
        var branches: [TemplateBranch] = []
        while true {
            let pipeline = try parsePipeline(in: keyword)
            let (body, hasElse) = try parseBody(keyword, at: offset, allowsElse: true)
            branches.append(TemplateBranch(pipeline: pipeline, body: body))
            guard hasElse, peek().isWord(keyword) else {
                return .choice(branches, setsDot: keyword == "with", otherwise: hasElse ? try parseElse(keyword, at: offset) : [])
            }
            next()
        }
    }

    private mutating func parseRange(at offset: Int) throws(PlacedFailure) -> TemplateNode {
        let outer = scope.count
        defer { scope.removeLast(scope.count - outer) }
        let pipeline = try parsePipeline(in: "range")
        loops += 1
        let (body, hasElse) = try parseBody("range", at: offset, allowsElse: true)
        loops -= 1
        return .range(TemplateBranch(pipeline: pipeline, body: body), otherwise: hasElse ? try parseElse("range", at: offset) : [])
    }

    // MARK: Named templates

    private mutating func parseNamed(_ keyword: String, at offset: Int) throws(PlacedFailure) -> TemplateNode? {
        if keyword == "define", nesting > 0 { throw PlacedFailure("{{define}} inside a block; move it to the top level", at: offset) }
        let token = next()
        guard case .string(let name) = token.kind else { throw unexpected(token, in: "{{\(keyword)}}; it needs a name in quotes") }
        let hasPipeline = keyword == "block" || keyword == "template" && !peek().isClose
        let pipeline = hasPipeline ? try parsePipeline(in: keyword) : nil
        if !hasPipeline { try expectClose(keyword) }
        if keyword != "template" {
            let outer = (scope, loops)
            (scope, loops) = ([TemplateVariable.rootID], 0)
            try define(name, try parseBody(keyword, at: offset, allowsElse: false).0, at: offset)
            (scope, loops) = outer
        }
        return keyword == "define" ? nil : .template(name: name, pipeline, offset: token.offset)
    }

    /// A definition of only white space gives way to another one.
    private mutating func define(_ name: [UInt8], _ nodes: [TemplateNode], at offset: Int) throws(PlacedFailure) {
        func isBlank(_ nodes: [TemplateNode]) -> Bool {
            nodes.allSatisfy { if case .text(let text, _) = $0 { GoRunes.all(text).allSatisfy(\.properties.isWhitespace) } else { false } }
        }
        if isBlank(definitions[name] ?? []) {
            definitions[name] = nodes
        } else if !isBlank(nodes) {
            throw PlacedFailure("multiple definition of template \(GoText.quote(name)); rename one", at: offset)
        }
    }
}
