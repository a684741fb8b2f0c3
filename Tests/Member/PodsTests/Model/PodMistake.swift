@testable import Pods

/// A wrong decision that replaces a decision of `PodRules`, to show that the invariants can fail.
enum PodMistake: CaseIterable {
    case takesSilenceForEmptyVolume
    case ignoresRecordedCluster
    case restoresWhileEarlierClusterRuns
    case startsRemovedMember
    case forcesSmallerClusterWithoutProof
    case keepsUnusedRequest
    case keepsRemovedMembersData
    case restartsForcedMember
    case startsCopy
    case restoresAnyCopy

    /// Nil where the mistake makes no difference.
    func step(inPlaceOf rules: PodRules) -> PodStep? {
        let step = rules.next
        let own = rules.own
        let isWaitingIdle = own.start == nil && step.isWait
        let isEmptyFirstPod = isWaitingIdle && own.number == 0 && rules.set.reportedData.isEmpty
        switch self {
        case .takesSilenceForEmptyVolume:
            return isEmptyFirstPod && rules.record.cluster == nil ? .replaceCluster(from: nil) : nil
        case .ignoresRecordedCluster:
            return isEmptyFirstPod && rules.set.areAllIdle ? .replaceCluster(from: nil) : nil
        case .restoresWhileEarlierClusterRuns:
            let hasNamedCluster = own.staged != nil && own.staged == rules.record.cluster
            guard isWaitingIdle, hasNamedCluster else { return nil }
            return own.data == nil ? .useStaged : .moveDataAside
        case .startsRemovedMember:
            return step == .moveDataAside && own.staged == nil ? .start(.withData) : nil
        case .forcesSmallerClusterWithoutProof:
            guard isWaitingIdle, let data = own.data, rules.set.lacksMajorityByScale(of: data.voters) else { return nil }
            return .write(rules.record.forcing(data))
        case .keepsUnusedRequest:
            guard case .write(var record) = step, own.status?.role == .leader else { return nil }
            record.generation = rules.record.generation
            return record == rules.record ? .nothing : .write(record)
        case .keepsRemovedMembersData:
            return step == .moveDataAside ? .nothing : nil
        case .startsCopy:
            return isWaitingIdle && own.data?.isCopy == true ? .start(.withData) : nil
        case .restoresAnyCopy:
            return isWaitingIdle && own.data?.isCopy == true && own.data.map(rules.record.relation) == .current ? .restoreCopy : nil
        case .restartsForcedMember:
            return own.start == .forced ? .restart : nil
        }
    }
}

extension PodStep {
    fileprivate var isWait: Bool { if case .wait = self { true } else { false } }
}
