import TextFormats

/// Why a request has failed, as its client is told. Where the original has a message for the same mistake, it is the same.
struct MetadFailure: Error {
    let status: Int
    let message: String

    init(_ status: Int, _ message: String) {
        self.status = status
        self.message = message
    }

    static let notFound = MetadFailure(404, "Not found")
    static let notLoaded = MetadFailure(503, "The metadata is not loaded yet; try again")
    static let tooDeep = MetadFailure(400, "a path has more than \(MetadataPath.depthMax) names; use a flatter one")

    static func badJSON(_ reason: String) -> MetadFailure { MetadFailure(400, "invalid json format, error:\(reason)") }

    /// The beginning of a client's text, for a message.
    static func quote(_ text: [UInt8]) -> String { GoText.quote(Array(text.prefix(100))) }
}
