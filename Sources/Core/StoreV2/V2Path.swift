import EtcdBase

/// A path as the v2 store knows it: it begins with a slash and ends without one, and has no empty component, `.` or `..`.
package struct V2Path: Equatable, Sendable {
    /// `/` alone for the root.
    package private(set) var text: [UInt8]
    /// Where each component ends in `text`. It begins after the slash that follows the one before.
    private var ends: [Int] = []

    /// Cleans the path as Go's path.Clean does, so that all members find the same key.
    package init(_ raw: [UInt8]) {
        text = []
        text.reserveCapacity(raw.count + 1)
        let slash = UInt8(ascii: "/")
        for part in raw.split(separator: slash) {
            if part.elementsEqual(".".utf8) { continue }
            if part.elementsEqual("..".utf8) {
                _ = ends.popLast()
                text.removeLast(text.count - (ends.last ?? 0))
                continue
            }
            text.append(slash)
            text.append(contentsOf: part)
            ends.append(text.count)
        }
        if text.isEmpty { text.append(slash) }
    }

    package init(_ raw: String) { self.init(Array(raw.utf8)) }

    /// The number of components; 0 for the root.
    package var depth: Int { ends.count }

    /// The component at `level`, counted from 0.
    @_lifetime(borrow self)
    func name(_ level: Int) -> RawSpan {
        let start = (level == 0 ? 0 : ends[level - 1]) + 1
        let span = text.rawSpan._extracting(unchecked: start, count: ends[level] - start)
        return unsafe _overrideLifetime(span, borrowing: self)
    }

    /// The path of the first `depth` components.
    func prefix(_ depth: Int) -> [UInt8] { depth == 0 ? [UInt8(ascii: "/")] : Array(text[..<ends[depth - 1]]) }

    /// Whether a component after the first `depth` begins with an underscore. Listings and watches from there do not show such a key.
    func isHidden(below depth: Int) -> Bool {
        (depth..<max(depth, self.depth)).contains { level in text[(level == 0 ? 0 : ends[level - 1]) + 1] == UInt8(ascii: "_") }
    }

    /// Whether a path can lead to a child of this name.
    static func canName(_ name: RawSpan) -> Bool {
        var isDots = name.byteCount <= 2
        for index in 0..<name.byteCount {
            if name.byte(at: index) == UInt8(ascii: "/") { return false }
            if name.byte(at: index) != UInt8(ascii: ".") { isDots = false }
        }
        return !isDots
    }

    /// Whether this path is `other`, or lies below it.
    package func isInside(_ other: V2Path) -> Bool {
        depth >= other.depth && (other.depth == 0 || prefix(other.depth) == other.text)
    }
}
