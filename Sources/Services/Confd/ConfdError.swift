/// Why a resource cannot be brought up to date. The text is logged, so it never has a key's value.
struct ConfdError: Error, CustomStringConvertible {
    let description: String

    init(_ description: String) { self.description = description }
    init(_ cause: some Error & CustomStringConvertible) { description = cause.description }
}
