/// A parsed template. An `offset` is the byte of the source that an error points to.
enum TemplateNode {
    case text([UInt8], offset: Int)
    case action(TemplatePipeline)
    /// `if` or `with`, and each `else if` or `else with` after it.
    case choice([TemplateBranch], setsDot: Bool, otherwise: [TemplateNode])
    case range(TemplateBranch, otherwise: [TemplateNode])
    case template(name: [UInt8], TemplatePipeline?, offset: Int)
    case breakLoop, continueLoop
}

struct TemplateBranch {
    let pipeline: TemplatePipeline
    let body: [TemplateNode]
}

final class TemplatePipeline {
    /// The variables before `:=` or `=`.
    let variables: [TemplateVariable]
    let isAssignment: Bool
    /// Each is an operand and its arguments.
    let commands: [[TemplateOperand]]
    let offset: Int

    init(variables: [TemplateVariable], isAssignment: Bool, commands: [[TemplateOperand]], offset: Int) {
        self.variables = variables
        self.isAssignment = isAssignment
        self.commands = commands
        self.offset = offset
    }
}

struct TemplateVariable {
    /// The number of `$`.
    static let rootID = 0

    /// Variables of one name have one number, which is quicker to compare.
    let id: Int
    let name: String
}

final class TemplateOperand {
    enum Term {
        case dot, nilLiteral
        case constant(GoValue)
        case number(NumberLiteral)
        case variable(TemplateVariable)
        case function(GoFunction, name: String)
        case pipeline(TemplatePipeline)
    }

    let term: Term
    /// The fields, keys or methods after the term. `.A.B` is the dot with two of them.
    let fields: [String]
    let offset: Int

    init(_ term: Term, fields: [String], offset: Int) {
        self.term = term
        self.fields = fields
        self.offset = offset
    }

    /// Whether it may follow a `|`, and so be given an argument.
    var mayTakeArguments: Bool {
        switch term {
        case .dot, .nilLiteral, .constant, .number: !fields.isEmpty
        case .variable, .function, .pipeline: true
        }
    }
}
