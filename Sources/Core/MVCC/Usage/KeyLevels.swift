import EtcdBase

/// Decides under which name a key is counted: the prefix, and what follows it through so many separators.
///
/// A level has at least one byte before its separator. So `/a/b` is counted under `/a/` for the empty prefix, and `/a/b/c` under `/a/b/` both for
/// the prefix `/a` and for `/a/`.
package struct KeyLevels {
    package let separator: [UInt8]
    private let prefixBytes: Int
    private let depth: Int

    /// An empty separator is `/`, and a depth of 0 is `usualDepth`.
    package init(prefixBytes: Int, separator: [UInt8], depth: Int64, usualDepth: Int) throws(UsageRefusal) {
        try UsageRefusal.check("the depth", depth, in: 0...1000)
        try UsageRefusal.check("the length of the separator", Int64(separator.count), in: 0...64)
        self.separator = separator.isEmpty ? [UInt8(ascii: "/")] : separator
        self.prefixBytes = prefixBytes
        self.depth = depth == 0 ? usualDepth : Int(depth)
    }

    /// The length of the key through its last separator within the depth; nil if it has none. `isComplete`: it has all levels.
    @inline(__always)
    package func cut(_ key: RawSpan) -> (length: Int?, isComplete: Bool) {
        var length: Int?
        for _ in 0..<depth {
            guard let found = key.firstPosition(of: separator.rawSpan, from: (length ?? prefixBytes) + 1) else { return (length, false) }
            length = found + separator.count
        }
        return (length, true)
    }
}
