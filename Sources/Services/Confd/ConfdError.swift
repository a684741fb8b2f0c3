/// Why a resource cannot be brought up to date. The text is logged, so it never has a key's value.
struct ConfdError: Error, CustomStringConvertible {
    let description: String
    /// Only an operator can fix it. Other errors may end when the cluster is back, or when the keys change.
    private(set) var isFault: Bool = false

    init(_ description: String) { self.description = description }
    init(_ cause: some Error & CustomStringConvertible) { description = cause.description }

    init(_ description: String, isFault: Bool) {
        self.description = description
        self.isFault = isFault
    }
}
