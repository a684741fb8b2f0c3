import Foundation
import MemberFlags
import Testing

@testable import CommandLine
@testable import Proxy

/// The flags of `etcd`, with the names of releases 3.5 and 3.6.
@Suite struct FlagTests {
    let contract: ContractTable
    let flags = Dictionary(uniqueKeysWithValues: EtcdFlags.set.definitions.map { ($0.name, $0) })

    init() throws { contract = try ContractTable("flags-etcd.tsv") }

    @Test func `each flag has the contract's type, default, environment variable and key in a configuration file`() throws {
        var comparison = Comparison(contract)
        for row in contract.rows where row["last_version"] != "3.4" {
            if row["section"].hasPrefix("command: ") {
                let command = String(row["section"].dropFirst("command: ".count))
                let known = ["etcd gateway start": ProxyFlags.gateway, "etcd grpc-proxy start": ProxyFlags.grpc][command] ?? []
                let flag = known.first { "--" + $0.name == row["flag"] }
                let name = command + " " + row["flag"]
                if let flag { comparison.add(name, faults: faults(of: flag, row)) } else { comparison.add(name, .notThere) }
            } else if row["flag"] == "(yaml only)" {
                comparison.add(row["yaml_key"], try warning(ofKey: row["yaml_key"]) == nil ? .asInTheContract : .notThere)
            } else if let flag = flags[String(row["flag"].dropFirst(2))] {
                comparison.add(row["flag"], faults: try faults(of: flag, row))
            } else {
                comparison.add(row["flag"], .notThere)
            }
        }
        comparison.add(ours: flags.keys.sorted().map { "--" + $0 }, notIn: Set(contract.rows.map { $0["flag"] }))
        try comparison.check()
    }

    private func faults(of flag: FlagDefinition, _ row: ContractTable.Row) throws -> [String] {
        if row["type"] == "ignored" { return flag.support == .ignored ? [] : ["has an effect"] }
        var faults: [String] = []
        if hasNoEffect(flag) { faults.append("no effect") }
        if !Self.kinds(row["type"]).contains(where: { $0(flag.kind) }) { faults.append("type \(flag.kind)") }
        // Ours are the defaults of 3.6; a flag that it no longer has keeps those of 3.5.
        let defaults = ["default_3.6.14", "default_3.5.30", "default_3.7.1"].map { row[$0] }
        let expected = defaults.first { $0 != "(absent)" } ?? ""
        if flag.value(of: flag.defaultText) != flag.value(of: expected) { faults.append("default \(flag.defaultText)") }
        let variable = flag.environmentName(prefix: "ETCD")
        if row["env"] != "-", row["env"] != variable { faults.append("variable \(variable)") }
        let key = String(row["yaml_key"].prefix { $0 != " " })
        if key != "-", let warning = try warning(ofKey: key, setting: flag) { faults.append(warning) }
        return faults
    }

    private func faults(of flag: CommandFlag, _ row: ContractTable.Row) -> [String] {
        let kinds: [String: CommandFlag.Kind] = [
            "bool": .bool, "string": .string, "strings": .strings, "int": .int, "uint": .uint, "uint32": .uint, "duration": .duration,
        ]
        var faults = kinds[row["type"]] == flag.kind ? [] : ["type \(flag.kind)"]
        let value = flag.kind == .strings && !flag.defaultText.isEmpty ? "[\(flag.defaultText)]" : flag.defaultText
        // The column of 3.6 is about the flags of members.
        if value != [row["default_3.5.30"], row["default_3.7.1"]].first(where: { $0 != "(absent)" }) { faults.append("default \(value)") }
        return faults
    }

    private func hasNoEffect(_ flag: FlagDefinition) -> Bool {
        switch flag.support {
        case .withoutEffect: true
        case .renamed(let name): flags[name].map(hasNoEffect) ?? true
        default: false
        }
    }

    @Test func `each flag is listed in help and explained in one line`() {
        let lines = EtcdFlags.set.help.split(separator: "\n").map(String.init)
        for row in contract.rows where row["flag"].hasPrefix("--") && !row["section"].hasPrefix("command: ") && row["last_version"] != "3.4" {
            let found = lines.indices.filter { lines[$0].trimmingCharacters(in: .whitespaces).hasPrefix(row["flag"] + " ") }
            #expect(found.count == 1, "\(row["flag"]) is listed \(found.count) times")
            guard let index = found.first else { continue }
            // The explanation follows the default on a line of its own, or the name itself.
            let rest = lines[index].split(separator: row["flag"], maxSplits: 1).last ?? ""
            let text = (rest.hasPrefix(" '") ? lines[index + 1][...] : rest).trimmingCharacters(in: .whitespaces)
            #expect((10...200).contains(text.count) && !text.hasPrefix("--"), "\(row["flag"]): \(text)")
        }
    }

    /// Which kinds of ours are right for a type of the contract. A text may be restricted to the words that etcd accepts.
    private static func kinds(_ type: String) -> [(FlagDefinition.Kind) -> Bool] {
        func isWord(_ kind: FlagDefinition.Kind) -> Bool { if case .oneOf = kind { true } else { false } }
        switch type {
        case "bool": return [{ $0 == .bool }]
        case "int", "int64": return [{ $0 == .int }]
        case "uint": return [{ $0 == .uint }]
        case "uint32": return [{ $0 == .uint32 }]
        case "uint64": return [{ $0 == .uint64 }]
        case "duration": return [{ $0 == .duration }]
        case "string": return [{ $0 == .string }, isWord]
        case "map string=bool": return [{ $0 == .strings }]
        case let type where type.hasPrefix("enum "): return [{ $0 == .oneOf(type.dropFirst(5).split(separator: "|").map(String.init)) }]
        case let type where type.hasPrefix("url list"): return [{ $0 == .urls }]
        case let type where type.hasPrefix("string list"): return [{ $0 == .strings }]
        default: return []
        }
    }

    /// Reads a configuration file with this key alone, and the flag's default as its value. Nil if that sets the flag.
    private func warning(ofKey key: String, setting flag: FlagDefinition? = nil) throws -> String? {
        let value = flag.map { "\"" + $0.defaultText.replacing("\"", with: "\\\"") + "\"" } ?? "null"
        let parts = key.split(separator: ".")
        let text = parts.dropLast().map { "{\($0): " }.joined() + "{\(parts.last!): \(value)}" + parts.dropLast().map { _ in "}" }.joined()
        let file = FileManager.default.temporaryDirectory.appending(path: "etcd-contract-\(UUID().uuidString).yaml")
        try text.write(to: file, atomically: false, encoding: .utf8)
        defer { try? FileManager.default.removeItem(at: file) }
        let settings = try EtcdFlags.set.parse(["--config-file", file.path()], environment: [])
        if settings.warnings.contains(where: { $0.contains("unknown key") }) { return "no key \(key)" }
        guard let flag else { return nil }
        if case .renamed(let name) = flag.support { return settings.isSet(name) ? nil : "key \(key) sets another flag" }
        return settings.isSet(flag.name) ? nil : "key \(key) sets another flag"
    }
}
