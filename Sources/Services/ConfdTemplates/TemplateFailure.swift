/// A template that cannot be read, parsed or rendered: "FILE:LINE:COLUMN: what is wrong". It never contains a key's value, so it may be logged.
package struct TemplateFailure: Error, CustomStringConvertible {
    package let description: String
    /// The template cannot be read or parsed, whatever the keys are.
    package let isInFile: Bool

    init(_ description: String, isInFile: Bool = false) {
        self.description = description
        self.isInFile = isInFile
    }
}
