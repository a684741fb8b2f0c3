/// The functions of Go's package path, on bytes.
enum SlashPath {
    static let separator = UInt8(ascii: "/")
    private static let dot = UInt8(ascii: ".")

    /// The shortest path that means the same: without `.`, doubled or trailing slashes, and `..` where possible.
    static func clean(_ path: [UInt8]) -> [UInt8] {
        let isRooted = path.first == separator
        var kept: [ArraySlice<UInt8>] = []
        for component in path.split(separator: separator) where component != [dot] {
            if component != [dot, dot] {
                kept.append(component)
            } else if let last = kept.last, last != [dot, dot] {
                kept.removeLast()
            } else if !isRooted {
                kept.append(component)
            }
        }
        let joined = Array(kept.joined(separator: [separator]))
        return isRooted ? [separator] + joined : joined.isEmpty ? [dot] : joined
    }

    /// The clean path from the root. It is quick for the usual path, which is that already.
    static func rooted(_ path: [UInt8]) -> [UInt8] {
        var isClean = path.first == separator && path.last != separator
        var index = 1
        while isClean, index < path.count {
            isClean = path[index - 1] != separator || path[index] != separator && path[index] != dot
            index += 1
        }
        return isClean ? path : clean([separator] + path)
    }

    static func base(_ path: [UInt8]) -> [UInt8] { path.split(separator: separator).last.map(Array.init) ?? [path.isEmpty ? dot : separator] }

    static func directory(_ path: [UInt8]) -> [UInt8] { clean(Array(path[..<((path.lastIndex(of: separator) ?? -1) + 1)])) }
}
