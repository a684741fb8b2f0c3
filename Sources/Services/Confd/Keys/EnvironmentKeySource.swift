import ConfdTemplates
import EtcdBase
import Glibc

/// The backend `env`: the variable `DB_HOST` is the key `/db/host`. The environment never changes, so there is nothing to watch.
final class EnvironmentKeySource: KeySource {
    private static let slash = UInt8(ascii: "/")
    private static let underscore = UInt8(ascii: "_")

    /// As in confd, a path selects the variables whose names begin with it, in upper case: `/db` has `DB_HOST` and `DBUS`.
    func read(_ paths: [KeysPath], _ done: @escaping Done) {
        let beginnings = paths.map { Array($0.description.dropFirst().uppercased().utf8.map { $0 == Self.slash ? Self.underscore : $0 }) }
        var values: [[UInt8]: [UInt8]] = [:]
        // Of `http_proxy` and `HTTP_PROXY`, the second counts.
        for (name, value) in Self.variables.ordered(by: { $1.name.lexicographicallyPrecedes($0.name) }) {
            if beginnings.contains(where: { name.starts(with: $0) }) { values[Self.key(for: "/" + String(decoding: name, as: UTF8.self))] = value }
        }
        var reading = KeysReading(values)
        reading.spelling = { KeysPath(String(decoding: Self.key(for: $0.description), as: UTF8.self)) }
        done(.success(reading))
    }

    func use(_ paths: Set<KeysPath>, listener: KeysListener?) {}
    func close() {}

    private static func key(for name: String) -> [UInt8] { name.lowercased().utf8.map { $0 == underscore ? slash : $0 } }

    /// As bytes, because a value need not be UTF-8.
    private static var variables: [(name: [UInt8], value: [UInt8])] {
        var found: [(name: [UInt8], value: [UInt8])] = []
        var position = 0
        while let entry = unsafe environ[position] {
            let bytes = unsafe Array(UnsafeRawBufferPointer(start: entry, count: strlen(entry)))
            if let equals = bytes.firstIndex(of: UInt8(ascii: "=")) { found.append((Array(bytes[..<equals]), Array(bytes[(equals + 1)...]))) }
            position += 1
        }
        return found
    }
}
