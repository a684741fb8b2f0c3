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

/// The tiers of ARCHITECTURE §3, from the lowest. The executables are the fifth.
enum Tier { case base, core, platform, logic }

// A module may depend only on modules that are listed before it; `ModuleTableTests` checks it.
// The names of all that a client needs begin with `Etcd`: two modules of one name cannot be in one application.
let modules: [(tier: Tier, optimization: Optimization, name: String, dependencies: [String])] = [
    (.base, .speed, "EtcdBase", ["CEtcdSystem"]),
    (.base, .speed, "EtcdWireCore", ["EtcdBase"]),
    (.base, .none, "EtcdWireAdmin", ["EtcdBase", "EtcdWireCore"]),
    (.base, .speed, "EtcdWire", ["EtcdBase", "EtcdWireCore", "EtcdWireAdmin"]),
    (.core, .speed, "Raft", ["EtcdBase", "EtcdWire"]),
    (.core, .speed, "Storage", ["EtcdBase", "EtcdWire", "CLMDB", "CEtcdOpenSSL", "CEtcdSystem"]),
    (.core, .speed, "MVCC", ["EtcdBase", "EtcdWire", "Storage", "CEtcdSystem"]),
    (.core, .speed, "Lease", ["EtcdBase", "EtcdWire"]),
    (.core, .speed, "Auth", ["EtcdBase", "EtcdWire", "Storage", "CEtcdOpenSSL", "CCrypt"]),
    (.core, .size, "StoreV2", ["EtcdBase", "EtcdWire", "Storage"]),
    (.core, .speed, "Membership", ["EtcdBase", "EtcdWire", "Storage", "CEtcdOpenSSL"]),
    (.core, .none, "Histories", ["EtcdBase", "EtcdWire", "Storage", "Membership"]),
    (.core, .none, "Startup", ["EtcdBase", "Membership"]),
    (.core, .speed, "StateMachine", ["EtcdBase", "EtcdWire", "Raft", "Storage", "MVCC", "Lease", "Auth", "StoreV2", "Membership", "Histories"]),
    (.core, .size, "Safeguards", ["EtcdBase", "EtcdWire", "Raft", "Storage", "MVCC", "Auth", "StoreV2", "Membership", "Histories", "StateMachine"]),
    (
        .core, .speed, "Replica",
        ["EtcdBase", "EtcdWire", "Raft", "Storage", "MVCC", "Lease", "Auth", "StoreV2", "Membership", "Histories", "StateMachine", "Safeguards"]
    ),
    (.core, .speed, "EtcdCoordination", ["EtcdBase", "EtcdWire"]),
    (.core, .speed, "Exploration", ["EtcdBase", "Raft"]),
    (
        .core, .speed, "Simulation",
        [
            "EtcdBase", "EtcdWire", "Raft", "Storage", "MVCC", "Auth", "StoreV2", "Membership", "Histories", "StateMachine", "Safeguards", "Replica",
            "Exploration",
        ]
    ),
    (.platform, .speed, "EtcdSystem", ["EtcdBase", "CEtcdOpenSSL", "CEtcdSystem"]),
    (.platform, .none, "EtcdNetwork", ["EtcdBase", "EtcdSystem", "CEtcdOpenSSL", "CEtcdSystem", "CEtcdCAres"]),
    (.platform, .speed, "EtcdHTTP", ["EtcdBase", "EtcdSystem", "EtcdNetwork", "CEtcdNGHTTP2", "CEtcdSystem"]),
    (.platform, .size, "TextFormats", ["EtcdBase", "EtcdWire", "CYAML"]),
    (.platform, .none, "CommandLine", ["EtcdBase", "EtcdSystem", "TextFormats", "CEtcdSystem", "CStacks"]),
    (.platform, .speed, "Gateway", ["EtcdBase", "EtcdWire", "EtcdSystem", "EtcdHTTP"]),
    (
        .platform, .speed, "Service",
        ["EtcdBase", "EtcdWire", "EtcdSystem", "EtcdNetwork", "EtcdHTTP", "TextFormats", "CommandLine", "CEtcdOpenSSL", "CEtcdSystem", "CStacks"]
    ),
    (.platform, .speed, "EtcdClientCore", ["EtcdBase", "EtcdWire", "EtcdCoordination", "EtcdSystem", "EtcdNetwork", "EtcdHTTP"]),
    (.platform, .speed, "Etcd", ["EtcdBase", "EtcdWire", "EtcdSystem", "EtcdNetwork", "EtcdHTTP", "EtcdClientCore"]),
    (.platform, .size, "TOML", ["EtcdBase"]),
    (.platform, .size, "GoRegexp", ["EtcdBase", "CRE2"]),
    (.platform, .size, "GoTemplate", ["EtcdBase", "TextFormats"]),
    (.platform, .none, "OpenPGP", ["EtcdBase", "EtcdSystem", "CEtcdOpenSSL"]),
    (.platform, .none, "Archives", ["EtcdBase", "EtcdSystem", "CEtcdOpenSSL", "CEtcdSystem", "CZstd"]),
    (.platform, .size, "Kubernetes", ["EtcdBase", "EtcdWire", "TextFormats"]),
    (.platform, .size, "Exports", ["EtcdBase", "TextFormats", "CommandLine"]),
    (.logic, .none, "MemberFlags", ["EtcdBase", "EtcdSystem", "EtcdNetwork", "TextFormats", "CommandLine"]),
    (.logic, .speed, "DataFiles", ["EtcdBase", "EtcdWire", "Storage", "StateMachine", "EtcdSystem", "CEtcdSystem"]),
    (.logic, .size, "APIV2", ["EtcdBase", "EtcdWire", "Auth", "StoreV2", "Membership", "EtcdHTTP"]),
    (.logic, .none, "Doctor", ["EtcdBase", "EtcdWire", "EtcdSystem", "EtcdNetwork", "EtcdHTTP", "TextFormats", "CommandLine", "EtcdClientCore"]),
    (
        .logic, .none, "Console",
        [
            "EtcdBase", "EtcdWire", "EtcdSystem", "EtcdNetwork", "EtcdHTTP", "TextFormats", "CommandLine", "Gateway", "Service", "EtcdClientCore",
            "Kubernetes", "Exports", "Doctor", "CEtcdOpenSSL", "CEtcdSystem", "CConsoleFiles",
        ]
    ),
    (
        .logic, .none, "Pods",
        ["EtcdBase", "EtcdWire", "EtcdSystem", "EtcdNetwork", "EtcdHTTP", "TextFormats", "CommandLine", "Service", "Archives", "CEtcdSystem"]
    ),
    (
        .logic, .speed, "Peer",
        [
            "EtcdBase", "EtcdWire", "Raft", "Storage", "Membership", "Histories", "Replica", "EtcdSystem", "EtcdNetwork", "EtcdHTTP", "Service",
            "DataFiles",
        ]
    ),
    (
        .logic, .speed, "MemberPages",
        ["EtcdBase", "EtcdWire", "Raft", "StoreV2", "Membership", "Replica", "EtcdSystem", "EtcdHTTP", "CommandLine", "Service", "APIV2"]
    ),
    (
        .logic, .none, "Joining",
        [
            "EtcdBase", "EtcdWire", "Raft", "Storage", "Membership", "Histories", "StateMachine", "Replica", "EtcdSystem", "EtcdNetwork", "EtcdHTTP",
            "CommandLine", "Service", "EtcdClientCore", "MemberFlags", "DataFiles", "Pods", "Peer", "MemberPages", "Startup", "CEtcdSystem",
        ]
    ),
    (
        .logic, .none, "MemberData",
        [
            "EtcdBase", "EtcdWire", "Raft", "Storage", "MVCC", "StoreV2", "Membership", "Histories", "StateMachine", "Safeguards", "Replica",
            "EtcdSystem", "TextFormats", "CommandLine", "Service", "MemberFlags", "DataFiles", "Peer", "Startup", "Joining", "CEtcdSystem",
        ]
    ),
    (
        .logic, .speed, "Member",
        [
            "EtcdBase", "EtcdWire", "Raft", "Storage", "MVCC", "Auth", "StoreV2", "Membership", "Histories", "StateMachine", "Safeguards", "Replica",
            "EtcdCoordination", "EtcdSystem", "EtcdNetwork", "EtcdHTTP", "TextFormats", "CommandLine", "Gateway", "Service", "EtcdClientCore",
            "MemberFlags", "DataFiles", "APIV2", "Console", "Pods", "Peer", "MemberPages", "Joining", "MemberData", "CEtcdSystem", "CStacks",
        ]
    ),
    (
        .logic, .none, "DiscoveryService",
        [
            "EtcdBase", "EtcdWire", "StoreV2", "EtcdSystem", "EtcdNetwork", "EtcdHTTP", "CommandLine", "Service", "EtcdClientCore", "MemberFlags",
            "APIV2", "Joining", "Member", "CEtcdSystem",
        ]
    ),
    (
        .logic, .speed, "Proxy",
        [
            "EtcdBase", "EtcdWire", "EtcdSystem", "EtcdNetwork", "EtcdHTTP", "CommandLine", "Gateway", "Service", "EtcdClientCore", "MemberFlags",
            "Console", "CEtcdSystem",
        ]
    ),
    (
        .logic, .size, "ConfdTemplates",
        [
            "EtcdBase", "EtcdWire", "EtcdSystem", "EtcdNetwork", "EtcdHTTP", "TextFormats", "CommandLine", "EtcdClientCore", "TOML", "GoRegexp",
            "GoTemplate", "OpenPGP", "CEtcdOpenSSL", "CEtcdSystem",
        ]
    ),
    (
        .logic, .none, "Confd",
        [
            "EtcdBase", "EtcdWire", "EtcdSystem", "EtcdNetwork", "EtcdHTTP", "TextFormats", "CommandLine", "Service", "EtcdClientCore", "TOML",
            "OpenPGP", "ConfdTemplates", "CEtcdSystem",
        ]
    ),
    (
        .logic, .size, "Metad",
        ["EtcdBase", "EtcdWire", "EtcdSystem", "EtcdHTTP", "TextFormats", "CommandLine", "Service", "EtcdClientCore", "CEtcdSystem"]
    ),
    (
        .logic, .size, "Offline",
        [
            "EtcdBase", "EtcdWire", "Storage", "MVCC", "StoreV2", "Membership", "Histories", "StateMachine", "EtcdSystem", "TextFormats",
            "CommandLine", "Archives", "DataFiles", "CEtcdSystem",
        ]
    ),
    (
        .logic, .none, "Restoration",
        [
            "EtcdBase", "EtcdWire", "Storage", "MVCC", "StoreV2", "Membership", "Histories", "StateMachine", "EtcdSystem", "EtcdNetwork",
            "EtcdHTTP", "TextFormats", "CommandLine", "MemberFlags", "DataFiles", "Offline", "CEtcdSystem",
        ]
    ),
    (
        .logic, .size, "BackupService",
        [
            "EtcdBase", "EtcdWire", "Storage", "EtcdSystem", "EtcdNetwork", "EtcdHTTP", "TextFormats", "CommandLine", "Service", "EtcdClientCore",
            "Archives", "MemberFlags", "Offline", "Restoration", "CEtcdOpenSSL", "CEtcdSystem",
        ]
    ),
    (
        .logic, .size, "KeyTools",
        [
            "EtcdBase", "EtcdWire", "MVCC", "Auth", "EtcdSystem", "EtcdHTTP", "TextFormats", "CommandLine", "Service", "EtcdClientCore", "Exports",
            "Offline", "CEtcdSystem",
        ]
    ),
    (
        .logic, .size, "EtcdutlCommands",
        [
            "EtcdBase", "EtcdWire", "Storage", "StoreV2", "Membership", "StateMachine", "EtcdSystem", "EtcdNetwork", "TextFormats", "CommandLine",
            "Kubernetes", "MemberFlags", "DataFiles", "Offline", "Restoration", "CEtcdSystem",
        ]
    ),
    (
        .logic, .none, "EtcdctlCommands",
        [
            "EtcdBase", "EtcdWire", "Storage", "MVCC", "Auth", "StoreV2", "EtcdCoordination", "EtcdSystem", "EtcdNetwork", "EtcdHTTP", "TextFormats",
            "CommandLine", "Gateway", "Service", "EtcdClientCore", "Archives", "Kubernetes", "Exports", "MemberFlags", "DataFiles", "APIV2", "Doctor",
            "Console", "Offline", "Restoration", "BackupService", "KeyTools", "EtcdutlCommands", "CEtcdSystem",
        ]
    ),
]

// The folders of `Sources`, and the modules in each. Beside them are `CLibraries`, `Executables` and `Scripts`.
let sourceFolders: [String: [String]] = [
    "Core": [
        "EtcdBase", "EtcdWireCore", "EtcdWireAdmin", "EtcdWire", "Raft", "Storage", "MVCC", "Membership", "Histories", "Lease", "Auth", "StoreV2",
        "Startup", "StateMachine", "Safeguards", "Replica", "Simulation", "Exploration",
    ],
    "Platform": ["EtcdSystem", "EtcdNetwork", "EtcdHTTP", "TextFormats", "CommandLine", "Service", "Gateway"],
    "Client": ["EtcdCoordination", "EtcdClientCore", "Etcd"],
    "Member": ["MemberFlags", "DataFiles", "APIV2", "Pods", "Peer", "MemberPages", "Joining", "MemberData", "Member"],
    "Services": ["Proxy", "BackupService", "DiscoveryService", "Console", "ConfdTemplates", "Confd", "Metad"],
    "Tools": ["Doctor", "Restoration", "Offline", "EtcdutlCommands", "KeyTools", "EtcdctlCommands"],
    "Formats": ["TOML", "GoRegexp", "GoTemplate", "OpenPGP", "Archives", "Kubernetes", "Exports"],
]

let executables: [(name: String, dependencies: [String])] = [
    ("etcd", ["EtcdSystem", "CommandLine", "Member", "Proxy"]),
    ("etcdctl", ["CommandLine", "EtcdctlCommands"]),
    ("etcdutl", ["CommandLine", "EtcdutlCommands"]),
    ("etcd-admin", ["CommandLine", "EtcdctlCommands"]),
    ("etcd-discovery", ["EtcdSystem", "CommandLine", "DiscoveryService"]),
    ("etcd-backup", ["EtcdSystem", "CommandLine", "BackupService"]),
    ("etcd-proxy", ["EtcdSystem", "CommandLine", "Proxy"]),
    ("etcd-confd", ["EtcdSystem", "CommandLine", "Confd"]),
    ("etcd-metad", ["EtcdSystem", "CommandLine", "Metad"]),
    // All of these in one file, for the container image.
    (
        "etcd-suite",
        [
            "EtcdSystem", "CommandLine", "Member", "DiscoveryService", "Proxy", "Confd", "Metad", "BackupService", "EtcdutlCommands",
            "EtcdctlCommands", "CEtcdSystem",
        ]
    ),
    ("etcd-sim", ["EtcdBase", "Exploration", "Simulation", "EtcdSystem", "CEtcdSystem"]),
    ("wire-generator", []),
]

let tests: [(name: String, dependencies: [String])] = [
    ("BaseTests", ["EtcdBase"]),
    ("WireTests", ["EtcdBase", "EtcdWire", "CEtcdSystem"]),
    ("FormatTests", ["EtcdBase", "EtcdSystem", "TOML", "GoRegexp", "OpenPGP", "Archives", "Kubernetes", "CEtcdSystem"]),
    ("RaftTests", ["EtcdBase", "Raft", "CEtcdSystem", "TestSupport"]),
    ("ExplorationTests", ["Exploration"]),
    ("StorageTests", ["EtcdBase", "EtcdWire", "Storage", "CLMDB", "CEtcdSystem", "TestSupport"]),
    ("MVCCTests", ["EtcdBase", "EtcdWire", "Storage", "MVCC", "CEtcdSystem", "TestSupport"]),
    ("LeaseTests", ["EtcdBase", "Lease"]),
    ("AuthTests", ["EtcdBase", "EtcdWire", "Storage", "Auth"]),
    ("ClusterTests", ["EtcdBase", "EtcdWire", "Membership", "Histories", "Safeguards"]),
    ("StartupTests", ["EtcdBase", "Membership", "Startup"]),
    ("CoordinationTests", ["EtcdBase", "EtcdWire", "EtcdCoordination"]),
    ("StoreV2Tests", ["EtcdBase", "EtcdWire", "Storage", "StoreV2"]),
    (
        "ReplicaTests",
        [
            "EtcdBase", "EtcdWire", "Raft", "Storage", "MVCC", "Lease", "StoreV2", "Membership", "Histories", "StateMachine", "Safeguards", "Replica",
            "TestSupport",
        ]
    ),
    ("SafeguardsTests", ["EtcdBase", "EtcdWire", "Raft", "Storage", "MVCC", "Membership", "Histories", "StateMachine", "Safeguards"]),
    ("PlatformTests", ["EtcdBase", "EtcdSystem", "EtcdNetwork", "CEtcdSystem", "TestSupport"]),
    ("DataFilesTests", ["EtcdBase", "Storage", "EtcdSystem", "DataFiles", "CEtcdSystem", "TestSupport"]),
    ("HTTPTests", ["EtcdBase", "EtcdWire", "EtcdSystem", "EtcdNetwork", "EtcdHTTP", "CEtcdNGHTTP2", "CEtcdSystem", "TestSupport"]),
    (
        "PeerTests",
        [
            "EtcdBase", "EtcdWire", "Raft", "Membership", "Histories", "Replica", "EtcdSystem", "EtcdNetwork", "EtcdHTTP", "Peer", "CEtcdSystem",
            "TestSupport",
        ]
    ),
    ("ClientTests", ["EtcdBase", "EtcdWire", "EtcdSystem", "EtcdNetwork", "EtcdHTTP", "EtcdClientCore", "CEtcdSystem"]),
    ("EtcdTests", ["EtcdWire", "EtcdHTTP", "EtcdClientCore", "Etcd"]),
    ("GatewayTests", ["EtcdBase", "EtcdWire", "EtcdSystem", "EtcdHTTP", "Gateway", "CEtcdSystem", "TestSupport"]),
    ("APIV2Tests", ["EtcdBase", "EtcdWire", "Auth", "StoreV2", "Membership", "EtcdHTTP", "APIV2"]),
    ("CommandLineTests", ["EtcdBase", "EtcdSystem", "TextFormats", "CommandLine", "MemberFlags", "CEtcdSystem"]),
    ("ServiceTests", ["EtcdBase", "EtcdSystem", "EtcdNetwork", "CommandLine", "Service", "CEtcdSystem", "TestSupport"]),
    ("DiscoveryTests", ["EtcdBase", "EtcdSystem", "MemberFlags", "Joining", "TestSupport"]),
    ("PodsTests", ["EtcdBase", "Pods", "TestSupport"]),
    ("BackupServiceTests", ["EtcdBase", "EtcdSystem", "Offline", "BackupService", "CEtcdSystem", "TestSupport"]),
    ("EtcdctlTests", ["EtcdBase", "EtcdWire", "EtcdSystem", "CommandLine", "EtcdClientCore", "Exports", "Doctor", "KeyTools", "EtcdctlCommands"]),
    (
        "MemberTests",
        [
            "EtcdBase", "EtcdWire", "Raft", "Storage", "MVCC", "Membership", "StateMachine", "Replica", "EtcdSystem", "EtcdNetwork", "EtcdHTTP",
            "CommandLine", "Service", "MemberFlags", "DataFiles", "Peer", "MemberPages", "Joining", "MemberData", "Member", "CEtcdSystem",
            "Startup", "TestSupport",
        ]
    ),
    (
        "ProxyTests",
        [
            "EtcdBase", "EtcdWire", "EtcdSystem", "EtcdNetwork", "EtcdHTTP", "CommandLine", "Gateway", "EtcdClientCore", "Proxy", "CEtcdSystem",
            "TestSupport",
        ]
    ),
    (
        "SimulationTests",
        ["EtcdBase", "EtcdWire", "Raft", "Storage", "StoreV2", "Membership", "Histories", "Exploration", "Simulation", "TestSupport"]
    ),
    // Holds the code against the tables of Tests/Contract.
    (
        "ContractTests",
        [
            "EtcdBase", "EtcdWire", "Raft", "Storage", "MVCC", "Lease", "Replica", "EtcdSystem", "EtcdHTTP", "CommandLine", "Gateway", "Service",
            "MemberFlags", "Peer", "Member", "Proxy", "EtcdutlCommands", "EtcdctlCommands",
        ]
    ),
    ("ProjectTests", []),
    (
        "FuzzTests",
        [
            "EtcdBase", "EtcdWire", "Raft", "Storage", "MVCC", "EtcdSystem", "EtcdHTTP", "TextFormats", "CommandLine", "Archives", "Kubernetes",
            "Exports", "MemberFlags", "DataFiles", "Peer", "Offline", "CEtcdSystem", "TestSupport",
        ]
    ),
]

// `Tests` has the same folders. Tests of the whole product are in none of them.
let testFolders: [String: [String]] = [
    "Core": [
        "BaseTests", "WireTests", "RaftTests", "StorageTests", "MVCCTests", "ClusterTests", "StartupTests", "LeaseTests", "AuthTests", "StoreV2Tests",
        "ReplicaTests",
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
        name: "TestSupport", dependencies: ["EtcdBase", "EtcdSystem", "EtcdNetwork", "CEtcdSystem"], path: "Tests/Support/TestSupport",
        swiftSettings: settings),
    .executableTarget(
        name: "transport-echo", dependencies: ["EtcdBase", "EtcdSystem", "EtcdNetwork", "EtcdHTTP", "CEtcdSystem"],
        path: "Tests/Benchmark/TransportEcho",
        swiftSettings: settings),
    .executableTarget(
        name: "crash-probe", dependencies: ["EtcdBase", "EtcdSystem", "CommandLine", "CEtcdSystem"], path: "Tests/Support/CrashProbe",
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
