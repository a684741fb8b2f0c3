extension GoExecutor {
    /// What a command gives to its first operand.
    private struct Arguments {
        var operands: ArraySlice<TemplateOperand> = []
        /// The result of the command before the `|`, which is the last argument.
        var piped: GoValue?

        var count: Int { operands.count + (piped == nil ? 0 : 1) }
    }

    func evaluate(_ pipeline: TemplatePipeline, dot: GoValue) throws(PlacedFailure) -> GoValue {
        try enter(at: pipeline.offset)
        defer { leave() }
        try spend(pipeline.commands.count, at: pipeline.offset)
        var result: GoValue?
        for command in pipeline.commands {
            let value = try evaluate(command[0], Arguments(operands: command.dropFirst(), piped: result), dot: dot)
            result = value.isAbsent ? .missing : value
        }
        let value = result ?? .missing
        for variable in pipeline.variables {
            if pipeline.isAssignment { try variables.set(variable, to: value, at: pipeline.offset) } else { variables.push(variable.id, value) }
        }
        return value
    }

    private func evaluate(_ operand: TemplateOperand, _ arguments: Arguments, dot: GoValue) throws(PlacedFailure) -> GoValue {
        var value = try evaluate(operand.term, operand.fields.isEmpty ? arguments : Arguments(), dot: dot, at: operand.offset)
        for index in operand.fields.indices {
            let given = index == operand.fields.count - 1 ? arguments : Arguments()
            value = try member(operand.fields[index], of: value, given, dot: dot, at: operand.offset)
        }
        return value
    }

    private func evaluate(_ term: TemplateOperand.Term, _ arguments: Arguments, dot: GoValue, at offset: Int) throws(PlacedFailure) -> GoValue {
        switch term {
        case .function(let function, let name): return try call(function, name, arguments, dot: dot, at: offset)
        case _ where arguments.count > 0: throw PlacedFailure("can't give argument to non-function; the function comes first", at: offset)
        case .dot: return dot
        case .constant(let value): return value
        case .variable(let variable): return try variables.value(of: variable, at: offset)
        case .pipeline(let pipeline): return try evaluate(pipeline, dot: dot)
        case .nilLiteral: throw PlacedFailure("nil is not a command", at: offset)
        case .number(let number):
            guard let value = number.value else { throw PlacedFailure("the number overflows int", at: offset) }
            return value
        }
    }

    // MARK: Fields and methods

    private func member(_ name: String, of receiver: GoValue, _ arguments: Arguments, dot: GoValue, at offset: Int) throws(PlacedFailure) -> GoValue {
        if let method = Self.method(name, of: receiver) { return try call(method, name, arguments, dot: dot, at: offset) }
        var field: GoValue?
        switch receiver {
        case .missing: return .missing
        case .null: throw PlacedFailure("nil pointer evaluating .\(name); test the value with {{if}} or {{with}} first", at: offset)
        case .map(let map): field = map.entries[Array(name.utf8)] ?? .missing
        case .object(let object): field = object.field(name)
        default: break
        }
        guard let field else { throw PlacedFailure("can't evaluate field \(name) in type \(receiver.typeName)", at: offset) }
        guard arguments.count == 0 else { throw PlacedFailure("\(name) is not a method but has arguments", at: offset) }
        return field
    }

    private static func method(_ name: String, of receiver: GoValue) -> GoFunction? {
        switch receiver {
        case .object(let object): name == "String" ? object.text.map { .returning(.text($0)) } : object.method(name)
        case .integer(let number, let type): name == "String" ? type.text.map { .returning(.text($0(number))) } : type.method(number, name)
        case .list(let list) where list.name != nil && name == "Len": .returning(.int(list.elements.count))
        default: nil
        }
    }

    // MARK: Calls

    private func call(_ function: GoFunction, _ name: String, _ arguments: Arguments, dot: GoValue, at offset: Int) throws(PlacedFailure) -> GoValue {
        try checkCount(arguments.count, function, name, at: offset)
        let held = heldBytes
        defer { heldBytes = held }
        var values: [GoValue] = []
        values.reserveCapacity(arguments.count)
        for operand in arguments.operands {
            let value = try argument(operand, function.parameter(values.count), of: name, dot: dot)
            if let truth = function.stopsAt, value.isTrue == truth { return value }
            try hold(value, at: operand.offset)
            values.append(value)
        }
        if let piped = arguments.piped { values.append(try converted(piped, to: function.parameter(values.count), of: name, at: offset)) }
        return try apply(function, name, to: values, at: offset)
    }

    private func checkCount(_ count: Int, _ function: GoFunction, _ name: String, at offset: Int) throws(PlacedFailure) {
        let wanted = function.parameters.count
        guard count < wanted || count > wanted && function.rest == nil else { return }
        throw PlacedFailure("wrong number of args for \(name): want \(function.rest == nil ? "" : "at least ")\(wanted) got \(count)", at: offset)
    }

    private func apply(_ function: GoFunction, _ name: String, to values: [GoValue], at offset: Int) throws(PlacedFailure) -> GoValue {
        let result: GoValue
        do {
            result = try function.body(values)
            if case .string(let text) = result { try TemplateLimits.checkText(bytes: text.count) }
            if case .list(let list) = result { try TemplateLimits.checkElements(list.elements.count) }
            try TemplateLimits.checkNesting(result.nesting)
        } catch {
            throw PlacedFailure("error calling \(name): \((error as? GoFailure)?.message ?? String(describing: error))", at: offset)
        }
        try spend(values.reduce(result.steps) { $0 + $1.bytes.count >> 8 }, at: offset)
        try hold(result, at: offset)
        return result
    }

    private func argument(_ operand: TemplateOperand, _ type: GoFunction.Parameter, of name: String, dot: GoValue) throws(PlacedFailure) -> GoValue {
        if case .number(let number) = operand.term, let value = type.accept(number) { return value }
        if case .nilLiteral = operand.term { return try converted(.missing, to: type, of: name, at: operand.offset) }
        return try converted(try evaluate(operand, Arguments(), dot: dot), to: type, of: name, at: operand.offset)
    }

    private func converted(_ value: GoValue, to type: GoFunction.Parameter, of name: String, at offset: Int) throws(PlacedFailure) -> GoValue {
        if let accepted = type.accept(value) { return accepted }
        let found = value.isAbsent ? "no value" : value.typeName
        throw PlacedFailure("wrong type for an argument of \(name); expected \(type.typeName); got \(found)", at: offset)
    }
}
