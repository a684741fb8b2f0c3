import EtcdBase

/// Which keys of the v2 API a role may use: exact paths, and beginnings of paths that are marked by a `*` at the end (v2.md §7).
///
/// Keys are compared in their clean form, such as `/a/b`; the root is `/`. etcd compares what the client has typed, so that a slash at the
/// end decides there.
package struct PathPatterns: Equatable, Sendable {
    /// Nil is written as `null`, as etcd does for a list that was never given.
    package var read: [String]?
    package var write: [String]?

    package init(read: [String]? = nil, write: [String]? = nil) {
        self.read = read
        self.write = write
    }

    package var isEmpty: Bool { (read ?? []).isEmpty && (write ?? []).isEmpty }

    /// `isRecursive`: all that is below the key too.
    package func allow(_ key: String, isWrite: Bool, isRecursive: Bool) -> Bool {
        let patterns = (isWrite ? write : read) ?? []
        return patterns.contains { Self.covers($0, key, isWrite: isWrite, isRecursive: isRecursive) }
    }

    private static func covers(_ pattern: String, _ key: String, isWrite: Bool, isRecursive: Bool) -> Bool {
        // By bytes, as the tree compares names: a String takes some different ones for the same.
        guard pattern.utf8.last == UInt8(ascii: "*") else { return !isRecursive && pattern.utf8.elementsEqual(key.utf8) }
        let beginning = pattern.utf8.dropLast()
        if key.utf8.starts(with: beginning) { return true }
        // A directory's listing shows nothing but what the pattern covers.
        return !isWrite && beginning.elementsEqual((key + "/").utf8)
    }

    // MARK: Changes

    /// With further patterns. Throws the text for the client if one is there already.
    package func granting(_ more: PathPatterns?) throws(UserRecordError) -> PathPatterns {
        guard let more else { return self }
        return PathPatterns(
            read: try Self.granting(read, more.read, "read"), write: try Self.granting(write, more.write, "write"))
    }

    private static func granting(_ old: [String]?, _ more: [String]?, _ kind: String) throws(UserRecordError) -> [String] {
        var all = Set(old ?? [])
        for pattern in more ?? [] where !all.insert(pattern).inserted {
            throw UserRecordError(409, "auth: Granting duplicate \(kind) permission \(pattern)")
        }
        return all.ordered()
    }

    /// Without some patterns. Those that are not there are ignored.
    package func revoking(_ less: PathPatterns?) -> PathPatterns {
        guard let less else { return self }
        return PathPatterns(
            read: Set(read ?? []).subtracting(less.read ?? []).ordered(), write: Set(write ?? []).subtracting(less.write ?? []).ordered())
    }
}

/// Why a change of users or roles of the v2 API is refused: an HTTP status and its text (errors.tsv, "v2-auth").
package struct UserRecordError: Error, Equatable, Sendable {
    package var status: Int
    package var text: String

    package init(_ status: Int, _ text: String) {
        self.status = status
        self.text = text
    }
}
