// swift-tools-version: 6.3
import PackageDescription

// One list of settings for every target (CONTRIBUTING H19). `Lifetimes` lets a type hand out a borrowed span of its own storage.
let settings: [SwiftSetting] = [
    .swiftLanguageMode(.v6),
    .strictMemorySafety(),
    .treatAllWarnings(as: .error),
    .enableExperimentalFeature("Lifetimes"),
    .enableUpcomingFeature("ExistentialAny"),
    .enableUpcomingFeature("MemberImportVisibility"),
]

// The module table of ARCHITECTURE §3. A module may depend only on modules of lower layers; `ModuleTableTests` checks it.
let modules: [(layer: Int, name: String, dependencies: [String])] = [
    (1, "Base", ["CSystem"]),
    (1, "Wire", ["Base"]),
    (2, "Raft", ["Base", "Wire"]),
    (2, "Storage", ["Base", "Wire", "CLMDB", "COpenSSL", "CSystem"]),
    (3, "MVCC", ["Base", "Wire", "Storage", "CSystem"]),
    (3, "Cluster", ["Base", "Wire", "Storage", "COpenSSL"]),
    (3, "Lease", ["Base", "Wire", "Storage"]),
    (3, "Auth", ["Base", "Wire", "Storage", "COpenSSL", "CCrypt"]),
    (3, "Coordination", ["Base", "Wire"]),
    (3, "StoreV2", ["Base", "Wire", "Storage"]),
    (4, "Replica", ["Base", "Wire", "Raft", "Storage", "MVCC", "Cluster", "Lease", "Auth", "StoreV2"]),
    (5, "Platform", ["Base", "Wire", "Storage", "COpenSSL", "CSystem", "CCAres"]),
    (5, "HTTP", ["Base", "Wire", "Platform", "CNGHTTP2", "CSystem"]),
    (6, "Peer", ["Base", "Wire", "Raft", "Storage", "Cluster", "Replica", "Platform", "HTTP", "CSystem"]),
    (6, "Client", ["Base", "Wire", "Coordination", "Platform", "HTTP"]),
    (6, "Gateway", ["Base", "Wire", "HTTP"]),
    (6, "APIV2", ["Base", "Wire", "Cluster", "Auth", "StoreV2", "HTTP"]),
    (6, "CommandLine", ["Base", "Wire", "Platform", "CSystem", "CYAML"]),
    (6, "Discovery", ["Base", "Wire", "Platform", "Client", "CommandLine", "CSystem"]),
    (7, "Simulation", ["Base", "Wire", "Raft", "Storage", "MVCC", "Cluster", "Lease", "Auth", "StoreV2", "Replica"]),
    (7, "EtcdutlCommands", ["Base", "Wire", "Storage", "MVCC", "Cluster", "StoreV2", "Replica", "Platform", "CommandLine", "CSystem"]),
    (
        7, "EtcdctlCommands",
        ["Base", "Wire", "Storage", "Coordination", "Platform", "HTTP", "Client", "CommandLine", "EtcdutlCommands", "CSystem"]
    ),
    (
        7, "Member",
        [
            "Base", "Wire", "Raft", "Storage", "MVCC", "Cluster", "Auth", "Coordination", "StoreV2", "Replica", "Platform", "HTTP", "Peer",
            "Gateway", "APIV2", "CommandLine", "Discovery", "CSystem",
        ]
    ),
    (7, "DiscoveryService", ["Base", "Wire", "StoreV2", "Platform", "HTTP", "Client", "APIV2", "CommandLine", "Member", "CSystem"]),
    (
        7, "BackupService",
        ["Base", "Wire", "Storage", "Platform", "HTTP", "Client", "CommandLine", "EtcdutlCommands", "Member", "COpenSSL", "CSystem"]
    ),
    (7, "Proxy", ["Base", "Wire", "Auth", "Platform", "HTTP", "Peer", "Client", "Gateway", "CommandLine", "Discovery", "Member", "CSystem"]),
]

let executables: [(name: String, dependencies: [String])] = [
    ("etcd", ["Member", "Platform", "Proxy"]),
    ("etcdctl", ["EtcdctlCommands"]),
    ("etcdutl", ["EtcdutlCommands"]),
    ("etcd-admin", ["EtcdctlCommands"]),
    ("etcd-discovery", ["DiscoveryService", "Platform"]),
    ("etcd-backup", ["BackupService", "Platform"]),
    ("etcd-proxy", ["Proxy", "Platform"]),
    // All of these in one file, for the container image.
    (
        "etcd-suite",
        [
            "Platform", "CommandLine", "EtcdctlCommands", "EtcdutlCommands", "Member", "DiscoveryService", "BackupService", "Proxy", "CSystem",
        ]
    ),
    ("etcd-sim", ["Base", "Platform", "Simulation", "CSystem"]),
    ("wire-generator", []),
]

let tests: [(name: String, dependencies: [String])] = [
    ("BaseTests", ["Base"]),
    ("WireTests", ["Base", "Wire"]),
    ("RaftTests", ["Base", "Wire", "Raft"]),
    ("StorageTests", ["Base", "Wire", "Storage", "Platform", "CLMDB", "CSystem", "TestSupport"]),
    ("MVCCTests", ["Base", "Wire", "Storage", "MVCC", "TestSupport"]),
    ("LeaseTests", ["Base", "Wire", "Storage", "Lease"]),
    ("AuthTests", ["Base", "Wire", "Storage", "Auth"]),
    ("ClusterTests", ["Base", "Wire", "Storage", "Cluster"]),
    ("CoordinationTests", ["Base", "Wire", "Coordination"]),
    ("StoreV2Tests", ["Base", "Wire", "Storage", "StoreV2"]),
    ("ReplicaTests", ["Base", "Wire", "Raft", "Storage", "MVCC", "Cluster", "Lease", "Auth", "StoreV2", "Replica", "TestSupport"]),
    ("PlatformTests", ["Base", "Wire", "Storage", "Platform", "CSystem", "TestSupport"]),
    ("HTTPTests", ["Base", "Wire", "Platform", "HTTP", "CNGHTTP2", "CSystem", "TestSupport"]),
    ("PeerTests", ["Base", "Wire", "Raft", "Replica", "Platform", "HTTP", "Peer", "CSystem", "TestSupport"]),
    ("ClientTests", ["Base", "Wire", "Platform", "HTTP", "Client", "CSystem"]),
    ("GatewayTests", ["Base", "Wire", "Platform", "HTTP", "Gateway", "CSystem", "TestSupport"]),
    ("APIV2Tests", ["Base", "Wire", "Cluster", "Auth", "StoreV2", "HTTP", "APIV2"]),
    ("CommandLineTests", ["Base", "Platform", "CommandLine"]),
    ("DiscoveryTests", ["Base", "Platform", "CommandLine", "Discovery", "TestSupport"]),
    ("BackupServiceTests", ["Base", "Platform", "CommandLine", "BackupService", "TestSupport"]),
    ("EtcdctlTests", ["Base", "Wire", "CommandLine", "EtcdctlCommands"]),
    (
        "MemberTests",
        ["Base", "Wire", "Storage", "Raft", "Replica", "Cluster", "Platform", "CommandLine", "Discovery", "Peer", "Member", "CSystem", "TestSupport"]
    ),
    ("ProxyTests", ["Base", "Wire", "Platform", "HTTP", "Client", "CommandLine", "Member", "Proxy", "CSystem", "TestSupport"]),
    ("SimulationTests", ["Base", "Wire", "Raft", "Storage", "MVCC", "StoreV2", "Replica", "Simulation"]),
    // Holds the code against the tables of Tests/Contract.
    (
        "ContractTests",
        [
            "Base", "Wire", "Raft", "Storage", "MVCC", "Cluster", "Lease", "Replica", "Platform", "HTTP", "Peer", "Gateway", "CommandLine",
            "EtcdctlCommands", "EtcdutlCommands", "Member", "Proxy",
        ]
    ),
    ("ProjectTests", []),
    (
        "FuzzTests",
        ["Base", "Wire", "Raft", "Storage", "MVCC", "Platform", "HTTP", "Peer", "CommandLine", "CSystem", "TestSupport"]
    ),
]

// Files beside the tests that are not Swift.
let excluded = [
    "WireTests": ["fixtures.tsv", "make_fixtures.py"], "MVCCTests": ["replay_transcript.py"], "FuzzTests": ["Corpus", "LibFuzzer.swift"],
]

// `.ci/fuzz.sh` makes a program of FuzzTests, for which libFuzzer has the `main`.
let isFuzzing = Context.environment["LIBFUZZER"] != nil

let package = Package(
    name: "etcd",
    products: executables.map { .executable(name: $0.name, targets: [$0.name]) },
    targets: ["CNGHTTP2", "COpenSSL", "CLMDB", "CCAres", "CYAML", "CCrypt", "CSystem"].map { .systemLibrary(name: $0) }
        + modules.map { module in
            .target(
                name: module.name, dependencies: module.dependencies.map { .init(stringLiteral: $0) },
                exclude: module.name == "Wire" ? ["Protos"] : [], swiftSettings: settings)
        }
        + executables.map { executable in
            .executableTarget(
                name: executable.name, dependencies: executable.dependencies.map { .init(stringLiteral: $0) },
                exclude: executable.name == "wire-generator" ? ["generate.sh"] : [], swiftSettings: settings)
        }
        // What tests share, and programs for measuring and probing the transport alone; not shipped.
        + [
            .target(name: "TestSupport", dependencies: ["Base", "Platform", "CSystem"], path: "Tests/TestSupport", swiftSettings: settings),
            .executableTarget(
                name: "transport-echo", dependencies: ["Base", "Platform", "HTTP", "CSystem"], path: "Tests/TransportEcho",
                swiftSettings: settings),
            .executableTarget(
                name: "store-bench", dependencies: ["Base", "Wire", "Storage", "MVCC", "StoreV2", "CSystem"], path: "Tests/StoreBench",
                swiftSettings: settings),
        ]
        + tests.map { test in
            let dependencies = test.dependencies.map { Target.Dependency(stringLiteral: $0) }
            guard isFuzzing, test.name == "FuzzTests" else {
                return .testTarget(
                    name: test.name, dependencies: dependencies, path: "Tests/\(test.name)", exclude: excluded[test.name] ?? [],
                    swiftSettings: settings)
            }
            return .executableTarget(
                name: "fuzz", dependencies: dependencies, path: "Tests/FuzzTests", exclude: ["Corpus", "FuzzTests.swift", "Mutation.swift"],
                swiftSettings: settings)
        }
)
