/// The one decision about two histories of a cluster (ARCHITECTURE §6): what a dial shows, and what each side does about it.
///
/// docs/recover/histories.md has the same rows in the same order. `Dial` has the conditions, `Disputes` carries the rules out, and `Verdict` has the texts.
package enum Situation: String, Sendable, CaseIterable {
    case fencedMember = "fenced member"
    case takeover = "takeover"
    case recovery = "recovery"
    case unfinishedRestore = "unfinished restore"
    case formerHistory = "former history"
    case removal = "removal"
    case unrelatedRecovery = "unrelated recovery"
    case emptyCaller = "empty caller"
    case provisionalRecovery = "provisional recovery"
    case oldImage = "old image"
    case oldImageDials = "old image dials"
    case emptyStart = "empty start"
    case otherData = "other data"
    case unprovenRefusal = "unproven refusal"
    case sameHistory = "same history"

    package enum Rule: String, Sendable {
        /// A peer with other data does not count towards its quorum.
        case goOn = "goes on"
        case fence = "is fenced"
        /// It serves no clients while the cause lasts.
        case wait = "waits"
        /// It is fenced if it has a quorum and a majority of the other history runs. It waits while that is likely, or if it is empty.
        case yield = "yields"
        case waitAndYield = "waits, and yields"
        case exitAsRemoved = "exits"
        /// If a quorum stands behind the peer's word, or if this member has nothing to lose.
        case exitIfOutvoted = "exits if outvoted"
        /// If such peers have taken writes, and leave it no quorum.
        case exitIfReplaced = "exits if replaced"
    }

    package typealias Rules = (caller: Rule, answerer: Rule)

    /// The first condition that holds decides.
    init(_ dial: Dial) {
        self =
            switch true {
            case dial.hasFencedSide: .fencedMember
            case dial.isAcrossTakeover: dial.isRefusedAsMember && !dial.answererIsOfOldSite ? .unprovenRefusal : .takeover
            case dial.findsRecovery: .recovery
            case dial.findsClusterBeforeRestore: .unfinishedRestore
            case dial.findsFormerHistory: .formerHistory
            case dial.provesRemoval: .removal
            case dial.findsUnrelatedRecovery: .unrelatedRecovery
            case dial.comesFromEmptyCluster: .emptyCaller
            case dial.findsProvisionalRecovery: .provisionalRecovery
            case dial.findsOldImage: .oldImage
            case dial.comesFromOldImage: .oldImageDials
            case dial.findsEmptyStart: .emptyStart
            case dial.findsOtherData: .otherData
            case dial.isRefusedAsMember: .unprovenRefusal
            default: .sameHistory
            }
    }

    package var rules: Rules {
        switch self {
        // It serves nothing, so it has no say.
        case .fencedMember: (caller: .goOn, answerer: .goOn)
        // `TakeoverNews` decides.
        case .takeover: (caller: .goOn, answerer: .goOn)
        // An operator has ended the caller's history, and clients rely on the new one.
        case .recovery: (caller: .fence, answerer: .goOn)
        // The operator may be about to restore the answerer too, or may have restored the caller by mistake.
        case .unfinishedRestore: (caller: .wait, answerer: .goOn)
        // The answerer has come back with what it had before a recovery, or before its removal.
        case .formerHistory: (caller: .goOn, answerer: .yield)
        // A removal is committed before anybody tells it, so one witness is enough.
        case .removal: (caller: .exitAsRemoved, answerer: .goOn)
        // It has acknowledged writes, but has not taken the place of one of the caller's members.
        case .unrelatedRecovery: (caller: .goOn, answerer: .goOn)
        // Empty members displace no data, however many they are.
        case .emptyCaller: (caller: .wait, answerer: .goOn)
        // Nothing is lost if it ends now, and a majority that runs shows that it was a mistake.
        case .provisionalRecovery: (caller: .goOn, answerer: .yield)
        // The caller has seen this directory with later members, so the answerer would serve the past.
        case .oldImage: (caller: .goOn, answerer: .waitAndYield)
        // The same, when the image dials its former learner. It learns of it when it is dialled.
        case .oldImageDials: (caller: .goOn, answerer: .goOn)
        // A lost disk is nobody's decision. But if most members have begun anew, the caller is what is left of an earlier cluster.
        case .emptyStart: (caller: .exitIfReplaced, answerer: .yield)
        // Nothing orders the two. The side with a quorum serves.
        case .otherData: (caller: .goOn, answerer: .goOn)
        // A process that is left from an earlier cluster has the same ids, so the answerer may be the one that is wrong.
        case .unprovenRefusal: (caller: .exitIfOutvoted, answerer: .goOn)
        case .sameHistory: (caller: .goOn, answerer: .goOn)
        }
    }

    /// Their origins and directories fit together, so nothing else keeps their logs from being mixed.
    package var hasOldImage: Bool { self == .oldImage || self == .oldImageDials }
}
