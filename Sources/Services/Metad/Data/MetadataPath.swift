/// A place in a tree of metadata: the names from the root down. Names are bytes, as keys are.
struct MetadataPath: Hashable, CustomStringConvertible {
    typealias Name = [UInt8]

    static let slash = UInt8(ascii: "/")
    static let root = MetadataPath(names: [])
    /// Trees are walked by recursion, so that deeper paths are refused or left out.
    static let depthMax = 128

    var names: [Name]

    init(names: [Name]) { self.names = names }

    /// As Go's `path.Clean`: empty names and `.` are left out, and `..` goes up, but not above the root.
    init(_ text: some Sequence<UInt8>) {
        names = []
        for name in text.split(separator: Self.slash).map(Name.init) {
            if !Self.isDots(name) { names.append(name) } else if name.count == 2 { _ = names.popLast() }
        }
    }

    static func isDots(_ name: Name) -> Bool { (1...2).contains(name.count) && name.allSatisfy { $0 == UInt8(ascii: ".") } }

    /// Each name with a slash before it; empty for the root.
    var bytes: [UInt8] { names.flatMap { [Self.slash] + $0 } }

    var description: String { names.isEmpty ? "/" : String(decoding: bytes, as: UTF8.self) }

    var isTooDeep: Bool { names.count > Self.depthMax }

    func appending(_ more: some Sequence<Name>) -> MetadataPath { MetadataPath(names: names + more) }

    func isAtOrBelow(_ other: MetadataPath) -> Bool { names.starts(with: other.names) }
}
