/// Why a request of usagepb.Usage is invalid. A client that does the work itself refuses the same requests in the same words.
package struct UsageRefusal: Error, Equatable, Sendable {
    package let text: String

    /// Throws unless `value`, which is called `name`, is in `range`.
    package static func check(_ name: String, _ value: Int64, in range: ClosedRange<Int64> = 0...Int64.max) throws(UsageRefusal) {
        guard !range.contains(value) else { return }
        let bound = value < range.lowerBound ? "at least \(range.lowerBound)" : "at most \(range.upperBound)"
        throw UsageRefusal(text: "\(name) is \(value), and must be \(bound)")
    }
}

/// How much a page of children or matches may hold. It has at least one, however long its name is.
enum UsagePage {
    static let bytesMax = 1 << 20
    /// What an item takes besides its texts.
    static let itemBytes = 64
}
