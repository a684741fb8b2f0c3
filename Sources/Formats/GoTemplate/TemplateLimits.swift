/// The bounds that keep a template from using up the stack, the memory or the processor. docs/applications/templates.md lists them.
package enum TemplateLimits {
    package static let sourceBytesMax = 8 << 20
    /// Of the output, and of each string.
    package static let textBytesMax = 64 << 20
    /// Of one list or map.
    package static let elementsMax = 2_000_000
    /// Blocks and parentheses inside each other in the source, and lists and maps inside each other.
    package static let nestingMax = 500
    /// Template calls, blocks and parentheses that are open at one time. They fit a stack of 8 MiB, also in a debug build.
    static let depthMax = 2000
    /// Of all values in use at one time. A value that is used in two places counts twice.
    static let heldBytesMax = 1 << 30
    /// A step is a command or a round of a loop. A large argument or result counts as several.
    static let stepsMax = 100_000_000

    /// Throws unless a string may have `count` times `bytes` bytes, plus `extra`.
    package static func checkText(count: Int = 1, bytes: Int, extra: Int = 0) throws(GoFailure) {
        let (product, isOverflow) = count.multipliedReportingOverflow(by: bytes)
        guard isOverflow || product > textBytesMax - extra else { return }
        throw GoFailure("the text would be longer than the limit of \(textBytesMax >> 20) MiB")
    }

    package static func checkElements(_ count: Int) throws(GoFailure) {
        if count > elementsMax { throw GoFailure("the result would have more than the limit of \(elementsMax) elements") }
    }

    package static func checkNesting(_ depth: Int) throws(GoFailure) {
        if depth > nestingMax { throw GoFailure("lists and maps are nested deeper than the limit of \(nestingMax) levels") }
    }
}
