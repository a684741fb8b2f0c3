/// A pattern that Go would refuse, or a result that passes a limit. The message quotes neither pattern nor text, as both may be values of keys.
package struct RegexpError: Error, Equatable, CustomStringConvertible {
    package let description: String

    init(_ description: String) { self.description = description }
}
