// swift-tools-version: 6.2
import PackageDescription

// One list of settings for every target (CONTRIBUTING H19). `Lifetimes` lets a type hand out a borrowed span of its own storage.
let settings: [SwiftSetting] = [
    .swiftLanguageMode(.v6),
    .strictMemorySafety(),
    .enableExperimentalFeature("Lifetimes"),
    .enableUpcomingFeature("ExistentialAny"),
    .enableUpcomingFeature("MemberImportVisibility"),
]

/// How `Sources/Scripts/release.sh` compiles a module. CONTRIBUTING §3 says how to choose.
enum Optimization {
    case speed, size, none

    var flags: [String] {
        switch self {
        case .speed: ["-O"]
        case .size: ["-Osize"]
        // `assert` stays off. The other flags save a second compiler process, and a copy of shared functions in each object file.
        case .none: ["-Onone", "-assert-config", "Release", "-no-emit-module-separately-wmo", "-Xfrontend", "-enable-single-module-llvm-emission"]
        }
    }
}

// Only release.sh sets this variable. Every other optimized build, such as the library in an application, optimizes all modules for speed.
let optimizesByTable: Bool = Context.environment["ETCD_OPTIMIZE_BY_TABLE"] == "1"

func releaseSettings(_ optimization: Optimization) -> [SwiftSetting] {
    guard optimizesByTable else { return [] }
    // The verifiers check the compiler's intermediate code, and do not change its output.
    let withoutVerifiers: [String] = ["-Xfrontend", "-disable-llvm-verify", "-Xfrontend", "-sil-verify-none"]
    // These passes serve only diagnostics, which the debug build reports. The optimizer removes the same loads later.
    let diagnostics: [String] = ["-Xllvm", "-sil-disable-pass=send-non-sendable,mandatory-redundant-load-elimination"]
    // Nothing reads the description of the ABI, and a first build has no object files to compare with.
    let withoutExtras: [String] = ["-Xfrontend", "-empty-abi-descriptor", "-Xfrontend", "-disable-incremental-llvm-codegen"]
    return [.unsafeFlags(optimization.flags + withoutVerifiers + diagnostics + withoutExtras)]
}

// The module table of ARCHITECTURE §3. A module may depend only on modules of lower layers; `ModuleTableTests` checks it.
// The names of all that a client needs begin with `Etcd`: two modules of one name cannot be in one application.
let modules: [(layer: Int, optimization: Optimization, name: String, dependencies: [String])] = [
    (1, .speed, "EtcdBase", ["CEtcdSystem"]),
    (2, .speed, "EtcdWireCore", ["EtcdBase"]),
    (2, .speed, "EtcdPlatformCore", ["EtcdBase", "CEtcdOpenSSL", "CEtcdSystem"]),
    (2, .none, "TOML", ["EtcdBase"]),
    (2, .size, "GoRegexp", ["EtcdBase", "CRE2"]),
    (2, .none, "OpenPGP", ["EtcdBase", "CEtcdOpenSSL", "CEtcdSystem"]),
    (3, .none, "EtcdWireAdmin", ["EtcdBase", "EtcdWireCore"]),
    (3, .none, "EtcdPlatform", ["EtcdBase", "EtcdPlatformCore", "CEtcdOpenSSL", "CEtcdSystem", "CEtcdCAres"]),
    (4, .speed, "EtcdWire", ["EtcdBase", "EtcdWireCore", "EtcdWireAdmin"]),
    (4, .size, "TextIO", ["EtcdBase", "EtcdPlatform", "CYAML", "CEtcdSystem"]),
    (4, .speed, "EtcdHTTP", ["EtcdBase", "EtcdPlatform", "CEtcdNGHTTP2", "CEtcdSystem"]),
    (4, .none, "Archives", ["EtcdBase", "EtcdPlatform", "CZstd", "CEtcdOpenSSL", "CEtcdSystem"]),
    (5, .speed, "Raft", ["EtcdBase", "EtcdWire"]),
    (5, .speed, "Storage", ["EtcdBase", "EtcdWire", "CLMDB", "CEtcdOpenSSL", "CEtcdSystem"]),
    (5, .speed, "EtcdCoordination", ["EtcdBase", "EtcdWire"]),
    (5, .none, "CommandLine", ["EtcdBase", "EtcdPlatform", "TextIO", "CEtcdSystem", "CStacks"]),
    (5, .speed, "Gateway", ["EtcdBase", "EtcdWire", "EtcdPlatform", "EtcdHTTP"]),
    (6, .speed, "MVCC", ["EtcdBase", "EtcdWire", "Storage", "CEtcdSystem"]),
    (6, .speed, "Lease", ["EtcdBase", "EtcdWire", "Storage"]),
    (6, .speed, "Auth", ["EtcdBase", "EtcdWire", "Storage", "CEtcdOpenSSL", "CCrypt"]),
    (6, .size, "StoreV2", ["EtcdBase", "EtcdWire", "Storage"]),
    (6, .speed, "Exploration", ["EtcdBase", "Raft"]),
    (6, .speed, "DataFiles", ["EtcdBase", "EtcdWire", "EtcdPlatform", "Storage", "CEtcdSystem"]),
    (6, .speed, "EtcdClientCore", ["EtcdBase", "EtcdWire", "EtcdPlatform", "EtcdCoordination", "EtcdHTTP"]),
    (6, .speed, "ClusterCore", ["EtcdBase", "EtcdWire", "Storage", "CEtcdOpenSSL"]),
    (6, .size, "Kubernetes", ["EtcdBase", "EtcdWire", "CommandLine"]),
    (6, .size, "Exports", ["EtcdBase", "CommandLine"]),
    (6, .none, "MemberFlags", ["EtcdBase", "EtcdPlatform", "CommandLine", "CEtcdSystem"]),
    (6, .speed, "Service", ["EtcdBase", "EtcdWire", "EtcdPlatform", "EtcdHTTP", "CommandLine", "CEtcdOpenSSL", "CEtcdSystem", "CStacks"]),
    (6, .size, "GoTemplate", ["EtcdBase", "CommandLine"]),
    (7, .none, "Cluster", ["EtcdBase", "EtcdWire", "Storage", "ClusterCore", "CEtcdOpenSSL"]),
    (7, .speed, "Etcd", ["EtcdBase", "EtcdWire", "EtcdPlatform", "EtcdHTTP", "EtcdClientCore"]),
    (7, .none, "Doctor", ["EtcdBase", "EtcdWire", "EtcdPlatform", "EtcdHTTP", "CommandLine", "EtcdClientCore"]),
    (7, .size, "ConfdTemplates", ["EtcdBase", "EtcdPlatform", "GoRegexp", "OpenPGP", "CommandLine", "GoTemplate", "CEtcdOpenSSL", "CEtcdSystem"]),
    (7, .size, "Metad", ["EtcdBase", "EtcdWire", "EtcdPlatform", "EtcdHTTP", "CommandLine", "EtcdClientCore", "Service", "CEtcdSystem", "CYAML"]),
    (7, .none, "Discovery", ["EtcdBase", "EtcdWire", "EtcdPlatform", "CommandLine", "EtcdClientCore", "MemberFlags", "CEtcdSystem"]),
    (7, .none, "Pods", ["EtcdBase", "EtcdWire", "EtcdPlatform", "EtcdHTTP", "CommandLine", "Archives", "Kubernetes", "Service", "CEtcdSystem"]),
    (8, .size, "APIV2", ["EtcdBase", "EtcdWire", "EtcdHTTP", "Cluster", "Auth", "StoreV2"]),
    (8, .speed, "StateMachine", ["EtcdBase", "EtcdWire", "Raft", "Storage", "MVCC", "Cluster", "Lease", "Auth", "StoreV2"]),
    (
        8, .none, "Console",
        [
            "EtcdBase", "EtcdWire", "EtcdPlatform", "EtcdHTTP", "CommandLine", "Kubernetes", "EtcdClientCore", "Gateway", "Service", "Doctor",
            "Exports", "CConsoleFiles", "CEtcdOpenSSL", "CEtcdSystem",
        ]
    ),
    (
        8, .size, "ConfdData",
        ["EtcdBase", "EtcdWire", "EtcdPlatform", "TOML", "EtcdHTTP", "CommandLine", "EtcdClientCore", "GoTemplate", "ConfdTemplates"]
    ),
    (
        9, .size, "Offline",
        [
            "EtcdBase", "EtcdWire", "EtcdPlatform", "Storage", "CommandLine", "MVCC", "Cluster", "StoreV2", "DataFiles", "StateMachine", "Archives",
            "CEtcdSystem",
        ]
    ),
    (9, .size, "Safeguards", ["EtcdBase", "EtcdWire", "Raft", "Storage", "MVCC", "Cluster", "Auth", "StoreV2", "StateMachine"]),
    (
        9, .none, "ProxySetup",
        [
            "EtcdBase", "EtcdWire", "EtcdPlatform", "EtcdHTTP", "CommandLine", "EtcdClientCore", "Gateway", "MemberFlags", "Service", "Console",
            "CEtcdSystem",
        ]
    ),
    (
        9, .none, "Confd",
        [
            "EtcdBase", "EtcdWire", "EtcdPlatform", "TOML", "OpenPGP", "EtcdHTTP", "CommandLine", "EtcdClientCore", "Service", "ConfdTemplates",
            "ConfdData", "CEtcdSystem",
        ]
    ),
    (
        10, .speed, "Proxy",
        [
            "EtcdBase", "EtcdWire", "EtcdPlatform", "EtcdHTTP", "CommandLine", "EtcdClientCore", "Gateway", "MemberFlags", "Service", "Console",
            "ProxySetup", "CEtcdSystem",
        ]
    ),
    (
        10, .speed, "Replica",
        ["EtcdBase", "EtcdWire", "Raft", "Storage", "MVCC", "Cluster", "Lease", "Auth", "StoreV2", "StateMachine", "Safeguards"]
    ),
    (
        10, .size, "EtcdctlCore",
        [
            "EtcdBase", "EtcdWire", "EtcdPlatform", "EtcdHTTP", "CommandLine", "MVCC", "Auth", "EtcdClientCore", "Exports", "Service", "Offline",
            "CEtcdSystem",
        ]
    ),
    (10, .size, "Inspection", ["EtcdBase", "EtcdWire", "EtcdPlatform", "Storage", "CommandLine", "StoreV2", "Kubernetes", "Cluster", "Offline"]),
    (
        10, .none, "Restoration",
        [
            "EtcdBase", "EtcdWire", "EtcdPlatform", "Storage", "CommandLine", "MVCC", "StoreV2", "DataFiles", "MemberFlags", "Cluster",
            "StateMachine", "Offline", "CEtcdSystem",
        ]
    ),
    (
        11, .speed, "Simulation",
        [
            "EtcdBase", "EtcdWire", "Raft", "Storage", "MVCC", "Cluster", "Lease", "Auth", "StoreV2", "StateMachine", "Safeguards", "Replica",
            "Exploration",
        ]
    ),
    (11, .speed, "Peer", ["EtcdBase", "EtcdWire", "EtcdPlatform", "Raft", "Storage", "EtcdHTTP", "Cluster", "DataFiles", "Replica", "CEtcdSystem"]),
    (
        11, .speed, "MemberPages",
        ["EtcdBase", "EtcdWire", "EtcdPlatform", "Raft", "EtcdHTTP", "CommandLine", "Cluster", "StoreV2", "Service", "Replica", "APIV2"]
    ),
    (
        11, .size, "BackupService",
        [
            "EtcdBase", "EtcdWire", "EtcdPlatform", "Storage", "EtcdHTTP", "CommandLine", "EtcdClientCore", "Service", "Offline", "Archives",
            "MemberFlags", "Restoration", "CEtcdOpenSSL", "CEtcdSystem",
        ]
    ),
    (
        11, .none, "EtcdutlCommands",
        [
            "EtcdBase", "EtcdPlatform", "Storage", "CommandLine", "Cluster", "StoreV2", "DataFiles", "MemberFlags", "StateMachine", "Offline",
            "EtcdWire", "Inspection", "Restoration", "CEtcdSystem",
        ]
    ),
    (
        12, .none, "MemberStart",
        [
            "EtcdBase", "EtcdWire", "EtcdPlatform", "Raft", "Storage", "EtcdHTTP", "CommandLine", "MVCC", "Cluster", "Auth", "StoreV2",
            "DataFiles", "MemberFlags", "Service", "StateMachine", "Safeguards", "Replica", "Discovery", "Peer", "MemberPages", "Pods",
            "EtcdClientCore", "CEtcdSystem",
        ]
    ),
    (
        12, .none, "EtcdctlCommands",
        [
            "EtcdBase", "EtcdWire", "EtcdPlatform", "Storage", "EtcdCoordination", "EtcdHTTP", "CommandLine", "Kubernetes", "EtcdClientCore",
            "MemberFlags", "MVCC", "DataFiles", "Archives", "Offline", "EtcdutlCommands", "StoreV2", "Gateway", "Service", "APIV2", "Doctor",
            "Console", "Exports", "EtcdctlCore", "Restoration", "BackupService", "CEtcdSystem",
        ]
    ),
    (
        13, .speed, "Member",
        [
            "EtcdBase", "EtcdWire", "EtcdPlatform", "Raft", "Storage", "EtcdCoordination", "EtcdHTTP", "CommandLine", "MVCC", "Cluster", "Auth",
            "StoreV2", "DataFiles", "Gateway", "MemberFlags", "Service", "StateMachine", "Safeguards", "Replica", "APIV2", "Discovery", "Peer",
            "MemberPages", "Console", "Pods", "MemberStart", "CEtcdSystem", "CStacks",
        ]
    ),
    (
        14, .none, "DiscoveryService",
        [
            "EtcdBase", "EtcdWire", "EtcdPlatform", "EtcdHTTP", "CommandLine", "StoreV2", "EtcdClientCore", "MemberFlags", "Service", "APIV2",
            "Member", "CEtcdSystem",
        ]
    ),
]

// The folders of `Sources`, and the modules in each. Beside them are `CLibraries`, `Executables` and `Scripts`.
let sourceFolders: [String: [String]] = [
    "Core": [
        "EtcdBase", "EtcdWireCore", "EtcdWireAdmin", "EtcdWire", "Raft", "Storage", "MVCC", "ClusterCore", "Cluster", "Lease", "Auth", "StoreV2",
        "StateMachine", "Safeguards", "Replica", "Simulation", "Exploration",
    ],
    "Platform": ["EtcdPlatformCore", "EtcdPlatform", "EtcdHTTP", "TextIO", "CommandLine", "Service", "Gateway"],
    "Client": ["EtcdCoordination", "EtcdClientCore", "Etcd"],
    "Member": ["MemberFlags", "DataFiles", "APIV2", "Discovery", "Pods", "Peer", "MemberPages", "MemberStart", "Member"],
    "Services": ["ProxySetup", "Proxy", "BackupService", "DiscoveryService", "Console", "ConfdTemplates", "ConfdData", "Confd", "Metad"],
    "Tools": ["Doctor", "Restoration", "Offline", "Inspection", "EtcdutlCommands", "EtcdctlCore", "EtcdctlCommands"],
    "Formats": ["TOML", "GoRegexp", "GoTemplate", "OpenPGP", "Archives", "Kubernetes", "Exports"],
]

let executables: [(name: String, dependencies: [String])] = [
    ("etcd", ["EtcdPlatform", "CommandLine", "Member", "Proxy"]),
    ("etcdctl", ["CommandLine", "EtcdctlCommands"]),
    ("etcdutl", ["CommandLine", "EtcdutlCommands"]),
    ("etcd-admin", ["CommandLine", "EtcdctlCommands"]),
    ("etcd-discovery", ["EtcdPlatform", "CommandLine", "DiscoveryService"]),
    ("etcd-backup", ["EtcdPlatform", "CommandLine", "BackupService"]),
    ("etcd-proxy", ["EtcdPlatform", "CommandLine", "Proxy"]),
    ("etcd-confd", ["EtcdPlatform", "CommandLine", "Confd"]),
    ("etcd-metad", ["EtcdPlatform", "CommandLine", "Metad"]),
    // All of these in one file, for the container image.
    (
        "etcd-suite",
        [
            "EtcdPlatform", "CommandLine", "Member", "Proxy", "BackupService", "EtcdutlCommands", "EtcdctlCommands", "DiscoveryService",
            "Confd", "Metad", "CEtcdSystem",
        ]
    ),
    ("etcd-sim", ["EtcdBase", "EtcdPlatform", "Exploration", "Simulation", "CEtcdSystem"]),
    ("wire-generator", []),
]

let tests: [(name: String, dependencies: [String])] = [
    ("BaseTests", ["EtcdBase"]),
    ("WireTests", ["EtcdBase", "EtcdWireCore", "EtcdWireAdmin", "EtcdWire"]),
    ("FormatTests", ["EtcdBase", "TOML", "GoRegexp", "OpenPGP", "EtcdWire", "EtcdPlatform", "Archives", "Kubernetes"]),
    ("RaftTests", ["EtcdBase", "EtcdWire", "Raft", "TestSupport"]),
    ("ExplorationTests", ["Exploration"]),
    ("StorageTests", ["EtcdBase", "EtcdWire", "EtcdPlatform", "Storage", "DataFiles", "CLMDB", "CEtcdSystem", "TestSupport"]),
    ("MVCCTests", ["EtcdBase", "EtcdWire", "Storage", "MVCC", "TestSupport"]),
    ("LeaseTests", ["EtcdBase", "EtcdWire", "Storage", "Lease"]),
    ("AuthTests", ["EtcdBase", "EtcdWire", "Storage", "Auth"]),
    ("ClusterTests", ["EtcdBase", "EtcdWire", "Storage", "ClusterCore", "Cluster"]),
    ("CoordinationTests", ["EtcdBase", "EtcdWire", "EtcdCoordination"]),
    ("StoreV2Tests", ["EtcdBase", "EtcdWire", "Storage", "StoreV2"]),
    (
        "ReplicaTests",
        [
            "EtcdBase", "EtcdWire", "Raft", "Storage", "MVCC", "Cluster", "Lease", "Auth", "StoreV2", "StateMachine", "Safeguards", "Replica",
            "TestSupport",
        ]
    ),
    ("SafeguardsTests", ["EtcdBase", "EtcdWire", "Raft", "Storage", "MVCC", "Cluster", "StateMachine", "Safeguards"]),
    ("PlatformTests", ["EtcdBase", "EtcdPlatformCore", "EtcdPlatform", "CEtcdSystem", "TestSupport"]),
    ("DataFilesTests", ["EtcdBase", "EtcdWire", "EtcdPlatform", "Storage", "DataFiles", "CEtcdSystem", "TestSupport"]),
    ("HTTPTests", ["EtcdBase", "EtcdWire", "EtcdPlatform", "EtcdHTTP", "CEtcdNGHTTP2", "CEtcdSystem", "TestSupport"]),
    (
        "PeerTests",
        ["EtcdBase", "EtcdWire", "EtcdPlatform", "Raft", "EtcdHTTP", "Cluster", "DataFiles", "Replica", "Peer", "CEtcdSystem", "TestSupport"]
    ),
    ("ClientTests", ["EtcdBase", "EtcdWire", "EtcdPlatform", "EtcdHTTP", "EtcdClientCore", "CEtcdSystem"]),
    ("EtcdTests", ["EtcdBase", "EtcdWire", "EtcdHTTP", "EtcdClientCore", "Etcd"]),
    ("GatewayTests", ["EtcdBase", "EtcdWire", "EtcdPlatform", "EtcdHTTP", "Gateway", "CEtcdSystem", "TestSupport"]),
    ("APIV2Tests", ["EtcdBase", "EtcdWire", "EtcdHTTP", "Cluster", "Auth", "StoreV2", "APIV2"]),
    ("CommandLineTests", ["EtcdBase", "EtcdPlatform", "TextIO", "CommandLine", "MemberFlags"]),
    ("ServiceTests", ["EtcdBase", "EtcdWire", "EtcdPlatform", "EtcdHTTP", "CommandLine", "Service", "CEtcdSystem", "TestSupport"]),
    ("DiscoveryTests", ["EtcdBase", "EtcdPlatform", "CommandLine", "MemberFlags", "Discovery", "TestSupport"]),
    ("PodsTests", ["EtcdBase", "Pods", "TestSupport"]),
    ("BackupServiceTests", ["EtcdBase", "EtcdPlatform", "CommandLine", "Offline", "BackupService", "TestSupport"]),
    (
        "EtcdctlTests",
        ["EtcdBase", "EtcdWire", "EtcdPlatform", "CommandLine", "EtcdClientCore", "Doctor", "Exports", "EtcdctlCore", "EtcdctlCommands"]
    ),
    (
        "MemberTests",
        [
            "EtcdBase", "EtcdWire", "EtcdPlatform", "Raft", "Storage", "EtcdHTTP", "CommandLine", "MVCC", "Cluster", "DataFiles", "MemberFlags",
            "Service", "StateMachine", "Replica", "Discovery", "Peer", "MemberPages", "MemberStart", "Member", "CEtcdSystem", "TestSupport",
        ]
    ),
    (
        "ProxyTests",
        [
            "EtcdBase", "EtcdWire", "EtcdPlatform", "EtcdHTTP", "CommandLine", "EtcdClientCore", "Gateway", "MemberFlags", "Service", "ProxySetup",
            "Proxy", "CEtcdSystem", "TestSupport",
        ]
    ),
    (
        "SimulationTests",
        ["EtcdBase", "EtcdWire", "Raft", "Storage", "MVCC", "Cluster", "StoreV2", "Replica", "Simulation", "Exploration", "TestSupport"]
    ),
    // Holds the code against the tables of Tests/Contract.
    (
        "ContractTests",
        [
            "EtcdBase", "EtcdWire", "EtcdPlatform", "Raft", "Storage", "EtcdHTTP", "CommandLine", "MVCC", "Cluster", "Lease", "Gateway",
            "MemberFlags", "Service", "Replica", "Peer", "MemberPages", "Member", "Proxy", "EtcdutlCommands", "EtcdctlCommands",
        ]
    ),
    ("ProjectTests", []),
    (
        "FuzzTests",
        [
            "EtcdBase", "EtcdWire", "EtcdPlatform", "Raft", "Storage", "EtcdHTTP", "TextIO", "CommandLine", "MVCC", "DataFiles", "MemberFlags",
            "Peer",
            "Archives", "Kubernetes", "Exports", "Offline", "EtcdctlCommands", "CEtcdSystem", "TestSupport",
        ]
    ),
]

// `Tests` has the same folders. Tests of the whole product are in none of them.
let testFolders: [String: [String]] = [
    "Core": [
        "BaseTests", "WireTests", "RaftTests", "StorageTests", "MVCCTests", "ClusterTests", "LeaseTests", "AuthTests", "StoreV2Tests", "ReplicaTests",
        "SafeguardsTests", "SimulationTests", "ExplorationTests",
    ],
    "Platform": ["PlatformTests", "HTTPTests", "CommandLineTests", "ServiceTests", "GatewayTests"],
    "Client": ["CoordinationTests", "ClientTests", "EtcdTests"],
    "Member": ["DataFilesTests", "APIV2Tests", "DiscoveryTests", "PodsTests", "PeerTests", "MemberTests"],
    "Services": ["ProxyTests", "BackupServiceTests"],
    "Tools": ["EtcdctlTests"],
    "Formats": ["FormatTests"],
]

func path(of name: String, in root: String, _ folders: [String: [String]]) -> String {
    folders.first { $0.value.contains(name) }.map { "\(root)/\($0.key)/\(name)" } ?? "\(root)/\(name)"
}

// Files in the targets' folders that are not compiled.
let excluded = [
    "EtcdWire": ["Protos"], "Console": ["Web"], "wire-generator": ["generate.sh"],
    "WireTests": ["fixtures.tsv", "make_fixtures.py"], "MVCCTests": ["replay_transcript.py"], "FuzzTests": ["Corpus", "LibFuzzer.swift"],
    "SimulationTests": ["test_planted_bugs.py"], "ExplorationTests": ["Scripts"],
]

// `.ci/fuzz.sh` makes a program of FuzzTests, for which libFuzzer has the `main`.
let isFuzzing = Context.environment["LIBFUZZER"] != nil

// docker/Dockerfile leaves the folder `Tests` out, so that a change there compiles nothing again.
let hasTests: Bool = Context.environment["ETCD_BUILD_WITHOUT_TESTS"] == nil

// The console's web files, which a C file embeds. SwiftPM's resources would need Foundation, and files beside the program.
let consoleFiles = Target.target(name: "CConsoleFiles", path: "Sources/CLibraries/CConsoleFiles")

// RE2 has only a C++ interface. This gives it one in C.
let re2 = Target.target(name: "CRE2", path: "Sources/CLibraries/CRE2", linkerSettings: [.linkedLibrary("re2")])

// Crash reports and profiles. The linker sends the calls of these functions to their wrappers in that module, which give the reasons.
let wrappedFunctions: [String] = [
    "pthread_create", "fsync", "fdatasync", "__register_frame_info", "__deregister_frame_info", "_swift_stdlib_reportFatalError",
    "_swift_stdlib_reportFatalErrorInFile", "rename", "unlink", "mkdir", "rmdir", "stat", "lstat", "fstat", "opendir", "open",
    "swift_copyAuxiliaryExecutablePath",
]
let stacksLinking: [LinkerSetting] = [.unsafeFlags(wrappedFunctions.flatMap { ["-Xlinker", "--wrap=\($0)"] })]
let stacks = Target.target(name: "CStacks", path: "Sources/CLibraries/CStacks", linkerSettings: stacksLinking)

// The module maps in `Sources/CLibraries`, and the libraries that each one needs. SwiftPM passes each library to the linker once.
// A `link` line in a module map would pass it again for every object file.
let linkedLibraries: [String: [String]] = [
    "CEtcdNGHTTP2": ["nghttp2"], "CEtcdOpenSSL": ["ssl", "crypto"], "CLMDB": ["lmdb"], "CEtcdCAres": ["cares"], "CYAML": ["yaml"],
    "CCrypt": ["crypt"], "CZstd": ["zstd"], "CEtcdSystem": ["z"],
]

// Each list has its own type, because Swift 6.2 cannot check them as one expression.
let systemLibraries: [Target] = linkedLibraries.keys.sorted().map { .systemLibrary(name: $0, path: "Sources/CLibraries/\($0)") }

let moduleTargets: [Target] = modules.map { module in
    let libraries: [String] = module.dependencies.flatMap { linkedLibraries[$0] ?? [] }
    return .target(
        name: module.name, dependencies: module.dependencies.map { .init(stringLiteral: $0) },
        path: path(of: module.name, in: "Sources", sourceFolders), exclude: excluded[module.name] ?? [],
        swiftSettings: settings + releaseSettings(module.optimization), linkerSettings: libraries.map { .linkedLibrary($0) })
}

let executableTargets: [Target] = executables.map { executable in
    .executableTarget(
        name: executable.name, dependencies: executable.dependencies.map { .init(stringLiteral: $0) },
        path: "Sources/Executables/\(executable.name)", exclude: excluded[executable.name] ?? [], swiftSettings: settings)
}

// What tests share, programs for measuring and probing the transport alone, and a program that crashes; not shipped.
let supportTargets: [Target] = [
    .target(
        name: "TestSupport", dependencies: ["EtcdBase", "EtcdPlatform", "CEtcdSystem"], path: "Tests/Support/TestSupport", swiftSettings: settings),
    .executableTarget(
        name: "transport-echo", dependencies: ["EtcdBase", "EtcdPlatform", "EtcdHTTP", "CEtcdSystem"], path: "Tests/Benchmark/TransportEcho",
        swiftSettings: settings),
    .executableTarget(
        name: "crash-probe", dependencies: ["EtcdBase", "EtcdPlatform", "CommandLine", "CEtcdSystem"], path: "Tests/Support/CrashProbe",
        swiftSettings: settings),
    .executableTarget(
        name: "store-bench", dependencies: ["EtcdBase", "EtcdWire", "Storage", "MVCC", "StoreV2", "CEtcdSystem"], path: "Tests/Benchmark/StoreBench",
        swiftSettings: settings),
]

let testTargets: [Target] = tests.map { test in
    let dependencies = test.dependencies.map { Target.Dependency(stringLiteral: $0) }
    guard isFuzzing, test.name == "FuzzTests" else {
        return .testTarget(
            name: test.name, dependencies: dependencies, path: path(of: test.name, in: "Tests", testFolders), exclude: excluded[test.name] ?? [],
            swiftSettings: settings)
    }
    return .executableTarget(
        name: "fuzz", dependencies: dependencies, path: "Tests/FuzzTests", exclude: ["Corpus", "FuzzTests.swift", "Mutation.swift"],
        swiftSettings: settings)
}

let developmentTargets: [Target] = hasTests ? supportTargets + testTargets : []

let allTargets: [Target] = [systemLibraries, [consoleFiles, re2, stacks], moduleTargets, executableTargets, developmentTargets].flatMap { $0 }

/// The target with this name, and all targets that it imports directly or indirectly.
func targets(neededBy root: String, among all: [Target]) -> [Target] {
    var needed: Set<String> = []
    var pending: [String] = [root]
    while let name = pending.popLast() {
        guard needed.insert(name).inserted, let target = all.first(where: { $0.name == name }) else { continue }
        for case .byNameItem(let dependency, _) in target.dependencies { pending.append(dependency) }
    }
    return all.filter { needed.contains($0.name) }
}

// SwiftPM builds every target of a package before it runs a test. `make test MODULE=Raft` sets this variable to `RaftTests`, which hides the rest.
let onlyTestTarget: String? = Context.environment["ETCD_ONLY_TEST_TARGET"]

let package = Package(
    name: "etcd",
    // SwiftPM makes a product of each executable by itself. Declared here, they would bring all modules into a package that depends on this one.
    products: onlyTestTarget == nil ? [.library(name: "Etcd", targets: ["Etcd"])] : [],
    targets: onlyTestTarget.map { targets(neededBy: $0, among: allTargets) } ?? allTargets
)
