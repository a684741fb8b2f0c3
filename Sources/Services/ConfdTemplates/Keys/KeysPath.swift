import EtcdBase
import EtcdClientCore
import EtcdWire

/// A key and all keys below it: `/app` has `/app/port`, and not `/application`.
package struct KeysPath: Hashable, Sendable, CustomStringConvertible {
    /// Begins with a slash, and has no empty part, `.` or `..`.
    package let bytes: [UInt8]

    private static let slash = UInt8(ascii: "/")

    package init(_ text: String) { self.init(bytes: Array(text.utf8)[...]) }

    /// Cleans the path as Go's `path.Join` does.
    private init(bytes: ArraySlice<UInt8>) {
        var parts: [ArraySlice<UInt8>] = []
        for part in bytes.split(separator: Self.slash) where !part.elementsEqual(".".utf8) {
            if part.elementsEqual("..".utf8) { _ = parts.popLast() } else { parts.append(part) }
        }
        self.bytes = [Self.slash] + parts.joined(separator: [Self.slash])
    }

    package var description: String { String(decoding: bytes, as: UTF8.self) }
    package var isRoot: Bool { bytes.count == 1 }
    private var parent: KeysPath { appending("..") }

    package func appending(_ text: String) -> KeysPath { KeysPath(bytes: (bytes + [Self.slash] + text.utf8)[...]) }

    package func contains(_ key: [UInt8]) -> Bool {
        key.starts(with: bytes) && (isRoot || key.count == bytes.count || key[bytes.count] == Self.slash)
    }

    package func isChanged(by events: [Mvccpb.Event]) -> Bool { events.contains { contains($0.kv?.key ?? []) } }

    /// The smallest range with all its keys. It also has some others, such as `/app-old`.
    package var range: RawKeyRange { isRoot ? .prefix(bytes) : .range(bytes, bytes + [Self.slash + 1]) }

    /// A key as a template with this prefix sees it.
    func removed(from key: [UInt8]) -> [UInt8] { KeysPath(bytes: key.trimmingPrefix(bytes)).bytes }

    /// Without those that lie within another, in ascending order.
    package static func outermost(_ paths: [KeysPath]) -> [KeysPath] {
        let all = Set(paths)
        return all.filter { !sequence(first: $0) { $0.isRoot ? nil : $0.parent }.dropFirst().contains(where: all.contains) }
            .ordered { $0.bytes.lexicographicallyPrecedes($1.bytes) }
    }

    /// The deepest path that contains all of them.
    package static func ancestor(of paths: [KeysPath]) -> KeysPath {
        var ancestor = paths.first ?? KeysPath("/")
        for path in paths { while !ancestor.contains(path.bytes) { ancestor = ancestor.parent } }
        return ancestor
    }
}
