import EtcdBase

@testable import Pods

/// A `PodStep` in a form that a state can hold. Records are indexes into `RecordTable`.
enum PodAction: Hashable {
    case write(record: Int)
    case replaceCluster(with: PodWorld.Staged, record: Int)
    case restoreCopy(as: PodWorld.Staged, record: Int)
    case markSuperseded(Bool)
    case useStaged(record: Int)
    case moveDataAside
    case start(PodWorld.Start, record: Int)
    case restart
    case remove(member: Int)
    case stop

    var writesRecord: Bool {
        switch self {
        case .write, .replaceCluster, .restoreCopy, .useStaged, .start: true
        case .markSuperseded, .moveDataAside, .restart, .remove, .stop: false
        }
    }
}

/// Numbers the distinct records of a search.
struct RecordTable {
    private struct Key: Hashable {
        let record: ClusterRecord

        func hash(into hasher: inout Hasher) {
            hasher.combine(record.cluster)
            hasher.combine(record.generation)
            hasher.combine(record.voters)
            for number in PodWorld.podNumbers {
                let report = record.reports[number]
                hasher.combine(report?.state)
                hasher.combine(report?.data?.member)
                hasher.combine(report?.data?.index)
                hasher.combine(report?.data?.voters.count)
            }
        }
    }

    private var records = [ClusterRecord()]
    private var indexes = [Key(record: ClusterRecord()): 0]

    subscript(index: Int) -> ClusterRecord { records[index] }

    mutating func index(of record: ClusterRecord) -> Int {
        if let known = indexes[Key(record: record)] { return known }
        indexes[Key(record: record)] = records.count
        records.append(record)
        return records.count - 1
    }
}

/// Asks the shipped `PodRules`, and caches each answer.
final class PodDecisions {
    struct Decision {
        /// Nil if the pod waits or has nothing to do.
        var action: PodAction?
        var reasonToWait = ""
        var isReady: Bool
    }

    var records = RecordTable()
    private var cache: [PodView: Decision] = [:]
    private let annotations: [String: String]
    private let mistake: PodMistake?

    init(annotations: [String: String], mistake: PodMistake?) {
        self.annotations = annotations
        self.mistake = mistake
    }

    func rules(for view: PodView) -> PodRules { PodRules(set: view.state(with: records[view.record], annotations: annotations), own: view.own) }

    func decision(for view: PodView) -> Decision {
        if let known = cache[view] { return known }
        let rules = rules(for: view)
        let step = mistake?.step(inPlaceOf: rules) ?? rules.next
        var decision = Decision(action: action(for: step, rules, view), isReady: rules.objectionToReadiness == nil)
        if case .wait(let reason) = step { decision.reasonToWait = reason }
        cache[view] = decision
        return decision
    }

    /// The record with the last report of a pod whose member has exited, if the pod writes that report.
    func recordAfterExit(for view: PodView) -> Int? {
        let running = rules(for: view)
        guard running.reportsEndOfLog else { return nil }
        var own = running.own
        own.data = view.inspectedData
        return PodRules(set: running.set, own: own).reportingEndOfLog.map { index(of: $0, writtenBy: view) }
    }

    /// The keys of the ConfigMap that differ between two records, with their new values.
    func changes(from old: Int, to new: Int) -> [String] {
        let earlier = records[old].fields
        return records[new].fields.filter { earlier[$0.key] != $0.value }.map { "\($0.key): \($0.value)" }.sorted()
    }

    private func index(of record: ClusterRecord, writtenBy view: PodView) -> Int {
        var stored = record
        stored.reports[view.number]?.uid = PodView.reportedUID
        // The order of the former clusters can depend on a dictionary's random order. The rules do not read that order.
        stored.former.sort { $0.rawValue < $1.rawValue }
        return records.index(of: stored)
    }

    private func action(for step: PodStep, _ rules: PodRules, _ view: PodView) -> PodAction? {
        switch step {
        case .nothing, .wait: return nil
        case .write(let record): return .write(record: index(of: record, writtenBy: view))
        case .replaceCluster(let choice):
            let staged = PodWorld.Staged(cluster: view.nextCluster, content: choice == nil ? .empty : .backup)
            let record = rules.record.replacingAll(with: ClusterID(UInt64(staged.cluster)))
            return .replaceCluster(with: staged, record: index(of: record, writtenBy: view))
        case .restoreCopy:
            let record = rules.record.replacingAll(with: ClusterID(UInt64(view.nextCluster)))
            return .restoreCopy(as: .init(cluster: view.nextCluster, content: .backup), record: index(of: record, writtenBy: view))
        case .markSuperseded(let isSuperseded): return .markSuperseded(isSuperseded)
        case .useStaged: return .useStaged(record: index(of: rules.reporting(.running), writtenBy: view))
        case .moveDataAside: return .moveDataAside
        case .start(let start): return .start(Self.modelStart(start), record: index(of: rules.reporting(.running), writtenBy: view))
        case .restart: return .restart
        case .remove(let member): return .remove(member: Int(member.rawValue))
        case .stop: return .stop
        }
    }

    private static func modelStart(_ start: PodStart) -> PodWorld.Start {
        switch start {
        case .asConfigured: .asConfigured
        case .withData: .withData
        case .forced: .forced
        case .joining: .joining
        case .founding: .founding
        }
    }
}
