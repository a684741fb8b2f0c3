import EtcdBase
import GoTemplate
import OpenPGP

extension Rendering {
    /// Each function that reads values has a twin with the prefix `c`, which decrypts them.
    var keyFunctions: [String: GoFunction] {
        var all: [String: GoFunction] = [:]
        all["exists"] = GoFunction(.string) { .bool(try self.storedValue(of: $0[0].bytes) != nil) }
        all["ls"] = GoFunction(.string) { .strings(self.keys.names(in: $0[0].bytes)) }
        all["lsdir"] = GoFunction(.string) { .strings(self.keys.directories(in: $0[0].bytes)) }
        all["get"] = GoFunction(.string) { .object(try self.pair($0[0].bytes)) }
        all["gets"] = GoFunction(.string) { Self.list(try self.pairs($0[0].bytes)) }
        all["getvs"] = GoFunction(.string) { .strings(TemplateKeys.sorted(try self.pairs($0[0].bytes).map(\.value))) }
        all["getv"] = GoFunction(.string, rest: .string) { arguments in
            arguments.count > 1
                ? .string(try self.storedValue(of: arguments[0].bytes) ?? arguments[1].bytes) : .string(try self.pair(arguments[0].bytes).value)
        }
        all["cget"] = GoFunction(.string) { .object(try self.decrypted(self.pair($0[0].bytes))) }
        all["cgetv"] = GoFunction(.string) { .string(try self.decrypted(self.pair($0[0].bytes)).value) }
        all["cgets"] = GoFunction(.string) { Self.list(try self.decrypted(self.pairs($0[0].bytes))) }
        all["cgetvs"] = GoFunction(.string) { arguments in
            // confd sorts the values while they are encrypted.
            let sorted = try self.pairs(arguments[0].bytes).ordered { $0.value.lexicographicallyPrecedes($1.value) }
            return .strings(try self.decrypted(sorted).map(\.value))
        }
        return all
    }

    private static func list(_ pairs: [TemplatePair]) -> GoValue {
        .list(GoList(pairs.map(GoValue.object), of: TemplatePair.typeName, name: "memkv.KVPairs"))
    }

    /// A key that cannot be read must not pass for a missing one.
    private func storedValue(of key: [UInt8]) throws(GoFailure) -> [UInt8]? {
        if let value = keys.value(of: key) { return value }
        guard keys.unreadable.contains(key) else { return nil }
        throw GoFailure("permission denied: the user may read only the keys below \(shown(key)); grant it that key too, or do not use the key")
    }

    private func pair(_ key: [UInt8]) throws(GoFailure) -> TemplatePair {
        if let value = try storedValue(of: key) { return TemplatePair(key: key, value: value) }
        throw GoFailure("key does not exist: \(shown(key)); create it, check the resource's keys and prefix, or give getv a default")
    }

    private func pairs(_ pattern: [UInt8]) throws(GoFailure) -> [TemplatePair] {
        guard let glob = KeyGlob(pattern) else { throw GoFailure("syntax error in pattern \(shown(pattern)); close each [ or escape it with \\") }
        // A pattern without wildcards asks for one key.
        if glob.prefix == pattern { _ = try storedValue(of: pattern) }
        return keys.matching(glob).map { TemplatePair(key: $0.key, value: $0.value) }
    }

    private func decrypted(_ pair: TemplatePair) throws(GoFailure) -> TemplatePair {
        guard let keyring else { throw GoFailure("there is no keyring to decrypt \(shown(pair.key)); give one with -secret-keyring") }
        do { return TemplatePair(key: pair.key, value: try keyring.decode(pair.value)) } catch {
            throw GoFailure("cannot decrypt \(shown(pair.key)): \(error)")
        }
    }

    /// Values are compressed, so their total is checked on the way.
    private func decrypted(_ pairs: [TemplatePair]) throws -> [TemplatePair] {
        var total = 0
        return try pairs.map { pair in
            let plain = try decrypted(pair)
            total += plain.value.count
            try TemplateLimits.checkText(bytes: total)
            return plain
        }
    }
}
