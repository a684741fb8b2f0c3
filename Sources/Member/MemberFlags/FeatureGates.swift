import CommandLine
import EtcdBase
import TextFormats

/// The features that `--feature-gates` turns on and off, with the names of releases 3.6 and 3.7.
///
/// Six of them had a flag of their own in release 3.5, which still works. To set both is an error, as in 3.6,
/// unless a file or the environment gives both the same value.
package struct FeatureGates: Sendable, Equatable {
    package enum Gate: String, Sendable, CaseIterable {
        case compactHashCheck = "CompactHashCheck"
        case initialCorruptCheck = "InitialCorruptCheck"
        case leaseCheckpoint = "LeaseCheckpoint"
        case leaseCheckpointPersist = "LeaseCheckpointPersist"
        case setMemberLocalAddress = "SetMemberLocalAddr"
        case stopServiceOnDefragmentation = "StopGRPCServiceOnDefrag"
        case sharedTransactionBuffer = "TxnModeWriteWithSharedBuffer"
        case fastLeaseKeepAlive = "FastLeaseKeepAlive"
        case priorityRequest = "PriorityRequest"

        /// In etcd CompactHashCheck is off (differences.tsv).
        var isOnByDefault: Bool { self == .compactHashCheck || isBeta }

        /// One of those that AllBeta switches; AllAlpha switches the others.
        package var isBeta: Bool { self == .sharedTransactionBuffer || self == .fastLeaseKeepAlive }

        /// The flag for the same in release 3.5.
        var olderFlag: String? {
            switch self {
            case .compactHashCheck: "experimental-compact-hash-check-enabled"
            case .initialCorruptCheck: "experimental-initial-corrupt-check"
            case .leaseCheckpoint: "experimental-enable-lease-checkpoint"
            case .leaseCheckpointPersist: "experimental-enable-lease-checkpoint-persist"
            case .setMemberLocalAddress, .fastLeaseKeepAlive, .priorityRequest: nil
            case .stopServiceOnDefragmentation: "experimental-stop-grpc-service-on-defrag"
            case .sharedTransactionBuffer: "experimental-txn-mode-write-with-shared-buffer"
            }
        }

        /// Why it changes nothing here; nil if it does.
        package var reasonForNoEffect: String? {
            switch self {
            case .stopServiceOnDefragmentation: "a member goes on serving while it defragments"
            case .sharedTransactionBuffer: "transactions have no buffer to share"
            case .fastLeaseKeepAlive: "there is only one lease renewal mechanism"
            case .priorityRequest: "requests have no priorities"
            default: nil
            }
        }
    }

    private var changed: [Gate: Bool] = [:]

    package init() {}

    package subscript(_ gate: Gate) -> Bool { changed[gate] ?? gate.isOnByDefault }

    /// One text for each gate that was changed and has no effect here.
    var warnings: [String] {
        Gate.allCases.filter { self[$0] != $0.isOnByDefault }.compactMap { gate in
            gate.reasonForNoEffect.map { "feature gate \(gate.rawValue) has no effect here: \($0)" }
        }
    }
}

extension FeatureGates {
    init(_ flags: FlagSettings) throws(UsageError) {
        let given = try FeatureGates.values(flags)
        for gate in Gate.allCases {
            if let value = given[gate.rawValue] { changed[gate] = value }
            guard let flag = gate.olderFlag, flags.isSet(flag) else { continue }
            guard given[gate.rawValue] == nil || given[gate.rawValue] == flags.bool(flag) && flags.setting(flag).origin != .commandLine else {
                throw UsageError(
                    "cannot specify both \(flags.describe(flag)) and \(flags.describe("feature-gates")) at the same time; "
                        + "use --feature-gates=\(gate.rawValue)=\(self[gate]) alone")
            }
            changed[gate] = flags.bool(flag)
        }
        // As in etcd, these two switch the gates that nothing else has set.
        for (name, isBeta) in [("AllAlpha", false), ("AllBeta", true)] {
            guard let value = given[name] else { continue }
            for gate in Gate.allCases where gate.isBeta == isBeta && changed[gate] == nil { changed[gate] = value }
        }
        if self[.leaseCheckpointPersist], !self[.leaseCheckpoint] {
            let flag = flags.isSet("feature-gates") ? "feature-gates" : "experimental-enable-lease-checkpoint-persist"
            throw UsageError("\(flags.describe(flag)): enabling feature gate LeaseCheckpointPersist requires enabling feature gate LeaseCheckpoint")
        }
    }

    private static func values(_ flags: FlagSettings) throws(UsageError) -> [String: Bool] {
        var values: [String: Bool] = [:]
        let known = Gate.allCases.map(\.rawValue) + ["AllAlpha", "AllBeta"]
        for part in flags.setting("feature-gates").text.split(separator: ",") where !part.allSatisfy(\.isWhitespace) {
            let pair = part.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(\.withoutOuterWhitespace)
            let origin = flags.describe("feature-gates")
            guard known.contains(pair[0]) else {
                let nearest = EditDistance.nearest(to: pair[0], among: known)
                throw UsageError("\(origin): unrecognized feature gate: \(pair[0])" + (nearest.map { "; did you mean \($0)?" } ?? ""))
            }
            guard pair.count == 2, let value = try? GoText.bool(pair[1]) else {
                throw UsageError("\(origin): \"\(part)\" is not of the form Name=true or Name=false")
            }
            values[pair[0]] = value
        }
        return values
    }
}
