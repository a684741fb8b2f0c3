import TextFormats

/// Runs templates, and holds them to `TemplateLimits`. A function may run another program on the same executor, which then counts
/// against the same limits. It belongs to one thread, and is not used again after an error. Pipelines are in `GoExecutor+Pipeline.swift`.
package final class GoExecutor {
    /// How a list of nodes has ended.
    private enum Flow { case normal, breakLoop, continueLoop }

    private var definitions: [[UInt8]: [TemplateNode]] = [:]
    private var output: [UInt8] = []
    var variables = VariableStack()
    /// Of the arguments and dots in use, and of the output of outer programs.
    var heldBytes = 0
    private var depth = 0
    private var steps = 0

    package init() {}

    package func run(_ program: GoProgram, dot: GoValue = .missing) throws(GoTemplateError) -> [UInt8] {
        let outer = (definitions, output, heldBytes)
        defer { (definitions, output, heldBytes) = outer }
        (definitions, output, heldBytes) = (program.definitions, [], heldBytes + output.count)
        do { try call(program.main, dot: dot.isAbsent ? .missing : dot, at: 0) } catch { throw program.error(error) }
        return output
    }

    // MARK: Limits

    func enter(at offset: Int) throws(PlacedFailure) {
        depth += 1
        guard depth > TemplateLimits.depthMax else { return }
        throw PlacedFailure(
            "exceeded the maximum depth of \(TemplateLimits.depthMax); check that templates do not call each other forever", at: offset)
    }

    func leave() { depth -= 1 }

    func spend(_ count: Int, at offset: Int) throws(PlacedFailure) {
        steps += count
        if steps > TemplateLimits.stepsMax {
            throw PlacedFailure("the template takes more than the limit of \(TemplateLimits.stepsMax) steps; check its loops", at: offset)
        }
    }

    /// Counts a value until the caller sets `heldBytes` back.
    func hold(_ value: GoValue, at offset: Int) throws(PlacedFailure) {
        heldBytes += value.footprintBytes
        if heldBytes + variables.footprintBytes > TemplateLimits.heldBytesMax {
            throw PlacedFailure("the template's values need more than the limit of \(TemplateLimits.heldBytesMax >> 20) MiB", at: offset)
        }
    }

    private func write(_ text: [UInt8], at offset: Int) throws(PlacedFailure) {
        guard output.count + text.count <= TemplateLimits.textBytesMax else {
            throw PlacedFailure("the output is longer than the limit of \(TemplateLimits.textBytesMax >> 20) MiB", at: offset)
        }
        output += text
    }

    // MARK: Nodes

    private func call(_ nodes: [TemplateNode], dot: GoValue, at offset: Int) throws(PlacedFailure) {
        try spend(1, at: offset)
        let caller = variables.beginFrame(root: dot)
        _ = try walk(nodes, dot: dot, at: offset)
        variables.endFrame(returningTo: caller)
    }

    private func walk(_ nodes: [TemplateNode], dot: GoValue, at offset: Int) throws(PlacedFailure) -> Flow {
        try enter(at: offset)
        defer { leave() }
        for node in nodes {
            var flow = Flow.normal
            switch node {
            case .text(let text, let offset): try write(text, at: offset)
            case .action(let pipeline): try act(pipeline, dot: dot)
            case .choice(let branches, let setsDot, let otherwise): flow = try choose(branches, setsDot: setsDot, otherwise, dot: dot)
            case .range(let loop, let otherwise): flow = try range(loop, otherwise, dot: dot)
            case .template(let name, let pipeline, let offset): try callTemplate(name, pipeline, dot: dot, at: offset)
            case .breakLoop: flow = .breakLoop
            case .continueLoop: flow = .continueLoop
            }
            if flow != .normal { return flow }
        }
        return .normal
    }

    private func act(_ pipeline: TemplatePipeline, dot: GoValue) throws(PlacedFailure) {
        let value = try evaluate(pipeline, dot: dot)
        if pipeline.variables.isEmpty { try write(GoFormatter.display(value), at: pipeline.offset) }
    }

    private func callTemplate(_ name: [UInt8], _ pipeline: TemplatePipeline?, dot: GoValue, at offset: Int) throws(PlacedFailure) {
        guard let nodes = definitions[name] else {
            throw PlacedFailure("template \(GoText.quote(name)) not defined; it needs a {{define}} in this file", at: offset)
        }
        var argument = GoValue.missing
        if let pipeline { argument = try evaluate(pipeline, dot: dot) }
        try call(nodes, dot: argument, at: offset)
    }

    private func choose(_ branches: [TemplateBranch], setsDot: Bool, _ otherwise: [TemplateNode], dot: GoValue) throws(PlacedFailure) -> Flow {
        let (outer, held) = (variables.count, heldBytes)
        defer { release(to: outer, held) }
        for branch in branches {
            let value = try evaluate(branch.pipeline, dot: dot)
            guard value.isTrue else { continue }
            try hold(value, at: branch.pipeline.offset)
            return try walk(branch.body, dot: setsDot ? value : dot, at: branch.pipeline.offset)
        }
        return try walk(otherwise, dot: dot, at: branches[0].pipeline.offset)
    }

    private func release(to variableCount: Int, _ held: Int) {
        variables.pop(to: variableCount)
        heldBytes = held
    }

    private func range(_ loop: TemplateBranch, _ otherwise: [TemplateNode], dot: GoValue) throws(PlacedFailure) -> Flow {
        let (outer, held) = (variables.count, heldBytes)
        defer { release(to: outer, held) }
        let pipeline = loop.pipeline
        let value = try evaluate(pipeline, dot: dot)
        try hold(value, at: pipeline.offset)
        let (count, round) = try rounds(of: value, pipeline)
        // As in Go, a `break` in the `else` ends this loop, and a `continue` there belongs to the loop around it.
        guard count > 0 else { return try walk(otherwise, dot: dot, at: pipeline.offset) == .continueLoop ? .continueLoop : .normal }
        let inner = variables.count
        for number in 0..<count {
            try spend(1, at: pipeline.offset)
            let (index, element) = round(number)
            if pipeline.variables.count == 2 { try variables.set(pipeline.variables[0], to: index, at: pipeline.offset) }
            if let last = pipeline.variables.last { try variables.set(last, to: element, at: pipeline.offset) }
            if try walk(loop.body, dot: element, at: pipeline.offset) == .breakLoop { break }
            variables.pop(to: inner)
        }
        return .normal
    }

    /// The number of rounds of a loop, and the index and the element of each.
    private func rounds(of value: GoValue, _ pipeline: TemplatePipeline) throws(PlacedFailure) -> (Int, (Int) -> (GoValue, GoValue)) {
        switch value {
        case .missing: return (0, { _ in (.missing, .missing) })
        case .list(let list): return (list.elements.count, { (.int($0), list.elements[$0]) })
        case .map(let map):
            try spend(map.entries.count, at: pipeline.offset)
            let entries = map.sorted
            return (entries.count, { (.string(entries[$0].key), entries[$0].value) })
        case .int(let count) where pipeline.variables.count < 2: return (count, { (.missing, .int($0)) })
        case .integer(let count, let type) where pipeline.variables.count < 2: return (count, { (.missing, .integer($0, type)) })
        case .int, .integer: throw PlacedFailure("range over an integer takes only one variable", at: pipeline.offset)
        default: throw PlacedFailure("range can't iterate over a \(value.typeName); it needs a list, a map or an integer", at: pipeline.offset)
        }
    }
}
