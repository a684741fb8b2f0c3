/// A template that cannot be read, parsed or rendered: "FILE:LINE:COLUMN: what is wrong". It never contains a key's value, so it may be logged.
package struct TemplateFailure: Error, CustomStringConvertible {
    package let description: String

    init(_ description: String) { self.description = description }
}
