/// The variables of all running templates. A template sees only those of its own frame.
struct VariableStack {
    private var variables: [(id: Int, value: GoValue)] = []
    private var frameStart = 0
    private(set) var footprintBytes = 0

    var count: Int { variables.count }

    /// Returns the caller's frame.
    mutating func beginFrame(root: GoValue) -> Int {
        let caller = frameStart
        frameStart = variables.count
        push(TemplateVariable.rootID, root)
        return caller
    }

    mutating func endFrame(returningTo caller: Int) {
        pop(to: frameStart)
        frameStart = caller
    }

    mutating func push(_ id: Int, _ value: GoValue) {
        variables.append((id, value))
        footprintBytes += value.footprintBytes
    }

    mutating func pop(to count: Int) {
        while variables.count > count { footprintBytes -= variables.removeLast().value.footprintBytes }
    }

    func value(of variable: TemplateVariable, at offset: Int) throws(PlacedFailure) -> GoValue { variables[try index(of: variable, offset)].value }

    mutating func set(_ variable: TemplateVariable, to value: GoValue, at offset: Int) throws(PlacedFailure) {
        let index = try index(of: variable, offset)
        footprintBytes += value.footprintBytes - variables[index].value.footprintBytes
        variables[index].value = value
    }

    private func index(of variable: TemplateVariable, _ offset: Int) throws(PlacedFailure) -> Int {
        for index in (frameStart..<variables.count).reversed() where variables[index].id == variable.id { return index }
        throw PlacedFailure("undefined variable \"\(variable.name)\"; declare it with := before this", at: offset)
    }
}
