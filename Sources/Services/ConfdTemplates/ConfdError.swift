/// Why a resource cannot be brought up to date. The text is logged, so it never has a key's value.
package struct ConfdError: Error, CustomStringConvertible {
    package let description: String
    /// Only an operator can fix it. Other errors may end when the cluster is back, or when the keys change.
    package private(set) var isFault: Bool = false

    package init(_ description: String) { self.description = description }
    package init(_ cause: some Error & CustomStringConvertible) { description = cause.description }

    package init(_ description: String, isFault: Bool) {
        self.description = description
        self.isFault = isFault
    }
}
