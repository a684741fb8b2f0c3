import EtcdClientCore

/// How much of a path the user may read through the v3 API, which denies a whole range if one possible key in it is not permitted.
package enum KeysAccess: Sendable {
    /// All of `KeysPath.range`.
    case whole
    /// `/app` and `/app/…`, but not `/app-old`, which lies between them.
    case keyAndChildren
    /// Only `/app/…`. It is unknown whether the key `/app` exists.
    case children

    /// The range that has the keys below the path.
    package func mainRange(of path: KeysPath) -> RawKeyRange { self == .whole ? path.range : .prefix(path.bytes + "/".utf8) }

    /// The path's own key, if it needs a range of its own.
    package func ownRange(of path: KeysPath) -> RawKeyRange? { self == .keyAndChildren ? .key(path.bytes) : nil }
}
