import CommandLine

/// Names of earlier releases, and flags about parts of etcd that do not exist here.
extension EtcdFlags {
    static let older: [FlagDefinition] = renamed + gates + foreign + removed + ignored

    private static let renamed: [FlagDefinition] =
        others.map { name, kind, value in .init("experimental-" + name, kind, value, "Older", "", support: .renamed(to: name)) }
        + tracing.map { .init("experimental-" + $0.name, $0.kind, $0.defaultText, "Older", "", support: .renamed(to: $0.name)) }

    private static let others: [(name: String, kind: FlagDefinition.Kind, value: String)] = [
        ("compaction-batch-limit", .int, "0"), ("compaction-sleep-interval", .duration, "0s"),
        ("snapshot-catchup-entries", .uint64, "5000"), ("warning-apply-duration", .duration, "0s"),
        ("warning-unary-request-duration", .duration, "0s"), ("watch-progress-notify-interval", .duration, "0s"),
        ("corrupt-check-time", .duration, "0s"), ("compact-hash-check-time", .duration, "1m0s"), ("downgrade-check-time", .duration, "5s"),
        ("peer-skip-client-san-verification", .bool, "false"), ("memory-mlock", .bool, "false"),
        ("bootstrap-defrag-threshold-megabytes", .uint, "0"), ("backend-bbolt-freelist-type", .string, ""),
    ]

    private static let gates: [FlagDefinition] = FeatureGates.Gate.allCases.compactMap { gate in
        gate.olderFlag.map { flag in
            let value = gate.isOnByDefault ? "true" : "false"
            return .init(
                flag, .bool, value, "Older", "",
                support: gate.reasonForNoEffect.map { .withoutEffect($0) } ?? .deprecated("use --feature-gates=\(gate.rawValue)=..."))
        }
    }

    private static let foreign: [FlagDefinition] = [
        ("backend-bbolt-freelist-type", FlagDefinition.Kind.string, "", "the database on disk is another one"),
        ("bootstrap-defrag-threshold-megabytes", .uint, "0", "the database reuses its free pages"),
        ("memory-mlock", .bool, "false", "the database is read through the page cache"),
        (
            "v2-deprecation", .oneOf(["not-yet", "write-only", "write-only-skip-check", "write-only-drop-data", "gone"]), "write-only",
            "the v2 API stays; --enable-v2=false turns it off"
        ),
    ].map { name, kind, value, reason in .init(name, kind, value, "Older", "", support: .withoutEffect(reason)) }

    private static let removed: [FlagDefinition] = [
        ("debug", FlagDefinition.Kind.bool, "false", "use --log-level=debug"), ("log-output", .strings, "default", "use --log-outputs"),
        ("log-package-levels", .string, "", "use --log-level"), ("next-cluster-version-compatible", .bool, "false", "leave it out"),
    ].map { name, kind, value, advice in .init(name, kind, value, "Older", "", support: .removed(advice)) }

    private static let ignored: [FlagDefinition] = [
        "cluster-active-size", "cluster-remove-delay", "cluster-sync-interval", "config", "force", "max-result-buffer",
        "max-retry-attempts", "peer-heartbeat-interval", "peer-election-timeout", "retry-interval", "snapshot", "v", "vv",
        "test.coverprofile", "test.outputdir",
    ].map { .init($0, .ignored, "", "Older", "", support: .ignored) }
}
