import EtcdBase

/// A parsed file in the language of Go's text/template, with the templates that it defines. `GoExecutor` runs it.
package final class GoProgram {
    /// The strings that the file spells out. Unlike the data they are no secret, so a message may show them.
    package let stringLiterals: [[UInt8]]
    let definitions: [[UInt8]: [TemplateNode]]
    let main: [TemplateNode]
    private let file: String
    private let source: [UInt8]

    /// Errors name `file`. Its last path component is the name of the main template. `functions` come before Go's own.
    package init(_ source: [UInt8], file: String, functions: [String: GoFunction] = [:]) throws(GoTemplateError) {
        let name = Array((file.split(separator: "/").last ?? "").utf8)
        do throws(PlacedFailure) {
            var parser = try TemplateParser(source, functions: GoBuiltins.all().merging(functions) { $1 })
            try parser.parseFile(as: name)
            stringLiterals = parser.stringLiterals
            definitions = parser.definitions
        } catch {
            throw GoTemplateError(error.message, file: file, source: source, offset: error.offset)
        }
        main = definitions[name] ?? []
        self.file = file
        self.source = source
    }

    func error(_ failure: PlacedFailure) -> GoTemplateError { GoTemplateError(failure.message, file: file, source: source, offset: failure.offset) }
}
