/// Why a tool does not write its result to the place that its user has named.
package enum OutputFailure: Error, CustomStringConvertible {
    case file(FileError)
    /// Writing there would lose or spoil something. The text says what to do.
    case refused(String)

    package var description: String {
        switch self {
        case .file(let error): error.description
        case .refused(let text): text
        }
    }
}
