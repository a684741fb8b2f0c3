extension TemplateParser {
    /// Reads through the `}}`, or through the `)` if `inParentheses`.
    mutating func parsePipeline(in context: String, inParentheses: Bool = false) throws(PlacedFailure) -> TemplatePipeline {
        let offset = peek().offset
        let (variables, isAssignment) = try parseDeclaration(in: context)
        var commands: [[TemplateOperand]] = []
        while !(inParentheses ? peek().isSymbol(")") : peek().isClose) {
            if peek().isClose { throw PlacedFailure("unclosed left parenthesis", at: offset - 1) }
            let command = try parseCommand(in: context)
            guard commands.isEmpty || command[0].mayTakeArguments else {
                throw PlacedFailure("non executable command in pipeline stage \(commands.count + 1); a function must follow |", at: command[0].offset)
            }
            commands.append(command)
        }
        next()
        guard !commands.isEmpty else { throw PlacedFailure("missing value for \(context)", at: offset) }
        return TemplatePipeline(variables: variables, isAssignment: isAssignment, commands: commands, offset: offset)
    }

    private mutating func parseDeclaration(in context: String) throws(PlacedFailure) -> ([TemplateVariable], isAssignment: Bool) {
        var variables: [TemplateVariable] = []
        while case .variable(let name) = peek().kind, case .symbol(let symbol) = peek(1).kind, [":=", "=", ","].contains(symbol) {
            let offset = next().offset
            next()
            let id = variableIDs[name] ?? variableIDs.count
            variableIDs[name] = id
            scope.append(id)
            variables.append(TemplateVariable(id: id, name: name))
            guard symbol == "," else { return (variables, symbol == "=") }
            guard context == "range", variables.count < 2 else { throw PlacedFailure("too many declarations in \(context)", at: offset) }
            guard case .variable = peek().kind else { throw PlacedFailure("range can only initialize variables", at: peek().offset) }
        }
        return (variables, false)
    }

    /// Reads through a `|`, or up to the end of the pipeline.
    private mutating func parseCommand(in context: String) throws(PlacedFailure) -> [TemplateOperand] {
        var operands = [try parseOperand(in: context)]
        while !peek().isClose, !peek().isSymbol(")") {
            if peek().isSymbol("|") {
                next()
                break
            }
            guard peek().followsSpace else { throw unexpected(peek(), in: "operand; separate arguments with spaces") }
            operands.append(try parseOperand(in: context))
        }
        return operands
    }

    private mutating func parseOperand(in context: String) throws(PlacedFailure) -> TemplateOperand {
        let token = next()
        let term = try parseTerm(token, in: context)
        var fields: [String] = []
        if case .field(let name) = token.kind { fields = [name] }
        let allowsFields = TemplateOperand(term, fields: fields, offset: token.offset).mayTakeArguments
        while case .field(let name) = peek().kind, !peek().followsSpace {
            guard allowsFields else { throw PlacedFailure("unexpected . after \(token.description)", at: peek().offset) }
            fields.append(name)
            next()
        }
        return TemplateOperand(term, fields: fields, offset: token.offset)
    }

    private mutating func parseTerm(_ token: TemplateToken, in context: String) throws(PlacedFailure) -> TemplateOperand.Term {
        switch token.kind {
        case .field, .symbol("."): return .dot
        case .number(let number): return .number(number)
        case .string(let bytes):
            stringLiterals.append(bytes)
            return .constant(.string(bytes))
        case .word(let word) where !Self.actionKeywords.contains(word): return try term(word, at: token.offset)
        case .variable(let name):
            if let id = variableIDs[name], scope.last(where: { $0 == id }) != nil { return .variable(TemplateVariable(id: id, name: name)) }
            throw PlacedFailure("undefined variable \"\(name)\"; declare it with := in this block or an outer one", at: token.offset)
        case .symbol("("):
            try enter(at: token.offset)
            defer { leave() }
            return .pipeline(try parsePipeline(in: "parenthesized pipeline", inParentheses: true))
        default: throw unexpected(token, in: context)
        }
    }

    private func term(_ word: String, at offset: Int) throws(PlacedFailure) -> TemplateOperand.Term {
        if word == "nil" { return .nilLiteral }
        if word == "true" || word == "false" { return .constant(.bool(word == "true")) }
        if let function = functions[word] { return .function(function, name: word) }
        let similar = functions.keys.first { $0.lowercased() == word.lowercased() }
        throw PlacedFailure("function \"\(word)\" not defined" + (similar.map { "; did you mean \"\($0)\"?" } ?? ""), at: offset)
    }
}
