import Foundation
import Testing

/// The module table of ARCHITECTURE §3 decides which module may import which.
@Suite struct ModuleTableTests {
    let table: ModuleTable

    /// Modules of the toolchain; everything else that a module imports must be in the table.
    static let toolchain: Set<String> = ["Swift", "Synchronization", "Builtin", "_Builtin_float"]

    init() throws { table = try ModuleTable.here.get() }

    @Test func `the table is found in the manifest`() {
        #expect(table.modules.count >= 12)
        #expect(table.executables.contains { $0.name == "etcd" })
        #expect(table.systemLibraries.contains("CEtcdNGHTTP2"))
        #expect(table.files.count > 50)
    }

    @Test func `a module depends only on earlier modules, and the tiers ascend`() {
        let tiers = table.modules.compactMap { ["base", "core", "platform", "logic"].firstIndex(of: $0.tier) }
        #expect(tiers.count == table.modules.count && tiers == tiers.sorted())
        for (place, module) in table.modules.enumerated() {
            let earlier = table.systemLibraries.union(table.modules[..<place].map(\.name))
            #expect(module.dependencies.subtracting(earlier).isEmpty, "\(module.name) depends on a module that is not listed before it")
        }
    }

    @Test func `only the messages are exported again`() {
        #expect(table.files.filter { $0.lines.contains { $0.hasPrefix("@_exported") } }.map(\.module) == ["EtcdWire"])
    }

    /// All that is compiled or linked with a module.
    private func needed(by name: String) throws -> Set<String> {
        guard !table.systemLibraries.contains(name) else { return [name] }
        let module = try #require(table.modules.first { $0.name == name })
        return try module.dependencies.reduce([name]) { try $0.union(needed(by: $1)) }
    }

    @Test func `a client brings no module along whose name another package may have`() throws {
        let modules = try needed(by: "Etcd")
        #expect(modules.filter { !$0.hasPrefix("Etcd") && !$0.hasPrefix("CEtcd") }.isEmpty)
        // The modules of every declared product count as brought along.
        let manifest = try String(contentsOf: table.root.appending(path: "Package.swift"), encoding: .utf8)
        #expect(!manifest.contains(".executable(name:"))
    }

    @Test func `every module of the request path is optimized`() throws {
        let servers: Set<String> = [
            "Raft", "Storage", "MVCC", "Membership", "Lease", "Auth", "StoreV2", "StateMachine", "Safeguards", "Replica", "DataFiles", "Gateway",
            "Service", "APIV2", "Peer", "MemberPages", "Member", "Proxy",
        ]
        // These hold what runs for a start, a connection or an operator's call (ARCHITECTURE §3).
        let rare = ["EtcdWireAdmin", "EtcdNetwork"]
        for name in try servers.union(needed(by: "EtcdClientCore")).subtracting(table.systemLibraries).subtracting(rare) {
            let module = try #require(table.modules.first { $0.name == name })
            #expect(module.optimization == (["StoreV2", "APIV2", "Safeguards"].contains(name) ? "size" : "speed"), "\(name)")
        }
    }

    @Test func `a release is built as the table says, without assertions`() throws {
        func text(_ path: String) throws -> String { try String(contentsOf: table.root.appending(path: path), encoding: .utf8) }
        #expect(try text("Package.swift").contains(#""-Onone", "-assert-config", "Release""#))
        #expect(try text("Package.swift").contains(#"environment["ETCD_OPTIMIZE_BY_TABLE"] == "1""#))
        #expect(try text("Sources/Scripts/release.sh").contains("\nexport ETCD_OPTIMIZE_BY_TABLE=1\n"))
        #expect(try text("Sources/Scripts/build-for.sh").contains("ETCD_OPTIMIZE_BY_TABLE="))
        #expect(try text("docker/Dockerfile").contains("release.sh etcd-suite"))
    }

    @Test(arguments: [
        ("EtcdNetwork", "EtcdWireCore"), ("Etcd", "CLMDB"), ("Service", "CLMDB"), ("Proxy", "CLMDB"), ("BackupService", "Member"),
        ("BackupService", "EtcdutlCommands"), ("CommandLine", "MemberFlags"), ("Replica", "EtcdSystem"),
        ("Simulation", "EtcdSystem"), ("EtcdCoordination", "EtcdSystem"), ("Etcd", "CStacks"),
    ])
    func `clients and services need no database, and the core no input or output`(module: String, other: String) throws {
        #expect(try needed(by: other).contains(other))
        #expect(try !needed(by: module).contains(other))
    }

    @Test(arguments: ["Offline", "EtcdutlCommands", "EtcdctlCommands"])
    func `the offline tools replay a log without the replica`(module: String) throws {
        let modules: Set<String> = try needed(by: module)
        #expect(modules.contains("StateMachine"))
        #expect(!modules.contains("Replica"))
    }

    @Test func `the architecture shows each module in its tier`() throws {
        let text = try String(contentsOf: table.root.appending(path: "ARCHITECTURE.md"), encoding: .utf8)
        let rows = text.matches(of: #/^\| (base|core|platform|logic) \|(.*)$/#.anchorsMatchLineEndings())
        let shown = rows.flatMap { row in row.2.matches(of: #/`(\w+)`/#).map { "\(row.1) \($0.1)" } }
        #expect(Set(shown) == Set(table.modules.map { "\($0.tier) \($0.name)" }))
    }

    @Test func `a file imports only what the table gives its module`() {
        var allowed = Dictionary(uniqueKeysWithValues: table.modules.map { ($0.name, $0.dependencies) })
        for executable in table.executables { allowed[executable.name] = executable.dependencies }
        for file in table.files {
            guard let dependencies = allowed[file.module] else {
                Issue.record("\(file.path) is in no module of the table")
                continue
            }
            for (line, module) in file.imports where !Self.toolchain.contains(module) {
                // The C library is allowed for modules that may call the system, and for the tool that is not shipped.
                if module == "Glibc", dependencies.contains("CEtcdSystem") || file.module == "wire-generator" { continue }
                #expect(dependencies.contains(module), "\(file.path):\(line) imports \(module)")
            }
        }
    }

    @Test func `a file with a precondition imports the version that keeps its message`() {
        for file in table.files
        where !["EtcdBase", "wire-generator"].contains(file.module) && !file.imports.contains(where: { $0.module == "EtcdBase" }) {
            #expect(!file.lines.contains { $0.contains("precondition(") || $0.contains("preconditionFailure(") }, "\(file.path) must import EtcdBase")
        }
    }

    @Test func `no source links Foundation`() {
        for file in table.files {
            for (line, module) in file.imports where module == "Foundation" {
                Issue.record("\(file.path):\(line) imports Foundation, which costs tens of MB in a static executable")
            }
        }
    }

    @Test func `only the client has public declarations`() {
        for file in table.files
        where !["Etcd", "EtcdClientCore"].contains(file.module) && !table.executables.contains(where: { $0.name == file.module }) {
            for (number, line) in file.lines.enumerated() where line.contains("public ") {
                let declares = line.firstMatch(of: #/^\s*(?:@\S+ +)*public /#) != nil
                #expect(!declares, "\(file.path):\(number + 1): \(line)")
            }
        }
    }

    @Test func `no file is longer than 800 lines, except generated ones`() {
        for file in table.files where !file.path.contains("/Generated/") {
            #expect(file.lines.count <= 800, "\(file.path) has \(file.lines.count) lines and wants splitting")
        }
    }

    /// Public types of the client library, named for its users. Inner modules use these names too, but no module imports both.
    static let clientTypes: Set<String> = ["Operation"]

    @Test func `a type's name has one meaning in all modules`() {
        let declaration = #/(?:\w+ )*?(?:struct|class|enum|actor|protocol|typealias) (\w+)/#
        var modules: [String: Set<String>] = [:]
        for file in table.files where !file.path.contains("/Generated/") {
            for line in file.lines where line.utf8.first.map({ $0 > 0x60 }) ?? false {
                // The library's public types have the names that its users expect. No module imports it, and inside it they hide the others.
                if file.module == "Etcd", line.hasPrefix("public ") { continue }
                guard let match = line.prefixMatch(of: declaration), !line.contains("private ") else { continue }
                modules[String(match.1), default: []].insert(file.module)
            }
        }
        #expect(modules.count > 300)
        let shared = modules.filter { $0.value.count > 1 }
        #expect(Set(shared.keys) == Self.clientTypes, "\(shared)")
        let importers = table.modules.map { ($0.name, $0.dependencies) } + table.executables
        for (name, owners) in shared {
            for (importer, dependencies) in importers where owners.isSubset(of: dependencies.union([importer])) {
                Issue.record("\(importer) sees two types \(name)")
            }
        }
    }

    @Test func `no module map links a library, which the linker would open again for every object file`() throws {
        let maps = table.systemLibraries.map { table.root.appending(path: "Sources/CLibraries/\($0)/module.modulemap") }
        let existing = maps.filter { FileManager.default.fileExists(atPath: $0.path()) }
        #expect(existing.count >= 8)
        for map in existing {
            let text = try String(contentsOf: map, encoding: .utf8)
            #expect(!text.contains("link \""), "\(map.path()): add the library to `linkedLibraries` in Package.swift instead")
        }
    }

    @Test func `the package has no dependencies`() throws {
        let manifest = try String(contentsOf: table.root.appending(path: "Package.swift"), encoding: .utf8)
        #expect(!manifest.contains(".package("))
    }
}
