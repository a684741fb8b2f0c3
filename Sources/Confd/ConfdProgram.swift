package enum ConfdProgram {
    package static func run(_ arguments: [String]) -> Never { fatalError("not built") }
}
