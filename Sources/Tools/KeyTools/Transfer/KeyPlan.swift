import CommandLine
import EtcdClientCore
import EtcdHTTP
import EtcdWire

/// The difference between the keys that are wanted and those that a cluster has at one revision.
///
/// Decides what is created, changed, deleted and left alone, and leaves the writing to `PlanWriter`. It holds the values that are to be written,
/// so that a compaction cannot stop the writing. Keys that are already as wanted take no memory.
package final class KeyPlan {
    package struct Change {
        package let key: [UInt8]
        /// Nil: the key is deleted.
        package let value: [UInt8]?
        package var lease: Int64 = 0
        /// The key's mod revision when it was compared; 0: it did not exist.
        package let modRevision: Int64
        /// The value is longer than the one that it replaces.
        var grows = false

        package init(key: [UInt8], value: [UInt8]?, lease: Int64 = 0, modRevision: Int64) {
            self.key = key
            self.value = value
            self.lease = lease
            self.modRevision = modRevision
        }
    }

    /// What happens to the keys that the cluster has.
    package enum Mode: Equatable {
        /// Each is overwritten or deleted, unless it is as wanted.
        case exact
        /// Those that are not wanted are not looked at.
        case overwrite
        /// Those that were created after this revision stay as they are, also if an earlier key had their name.
        case keepNew(since: Int64)
        /// All stay as they are.
        case onlyMissing

        /// The wanted key may be of another history, whose revisions are equal by chance. So all numbers have to fit a later change of it.
        func keeps(_ present: Mvccpb.KeyValue, inPlaceOf wanted: Mvccpb.KeyValue) -> Bool {
            switch self {
            case .exact, .overwrite: false
            case .keepNew(let since):
                present.createRevision != wanted.createRevision || present.modRevision <= since || present.version <= wanted.version
            case .onlyMissing: true
            }
        }
    }

    package let cluster: PatientClient
    package let revision: Int64
    /// Keys whose lease is gone are written without one, instead of being left out.
    package let dropsLostLeases: Bool
    package private(set) var deletions: [Change] = []
    package private(set) var changes: [Change] = []
    package private(set) var creations: [Change] = []
    /// The keys whose lease is gone, with that lease and without their values.
    package private(set) var lostLeases: [Change] = []
    package private(set) var unchanged = 0
    package private(set) var kept = 0
    /// Those of the kept keys that differ from a wanted one, without their values.
    package private(set) var spared: [Change] = []
    /// The number of wanted keys, for the progress bar; 0: unknown.
    package var expected = 0

    private let clusterID: UInt64
    private let readableKey: [UInt8]
    private var leaseExists: [Int64: Bool] = [:]
    private var compared = 0
    private var bar = ProgressBar("Comparing")

    package var count: Int { deletions.count + changes.count + creations.count }

    private init(_ cluster: PatientClient, reading key: [UInt8], _ header: ResponseHeader, dropsLostLeases: Bool) {
        self.cluster = cluster
        (revision, clusterID, readableKey) = (header.revision, header.clusterID, key)
        self.dropsLostLeases = dropsLostLeases
    }

    /// `fill` calls `compare`. It begins again if a compaction overtakes it. The user must be allowed to read `key`.
    package static func make(
        _ cluster: PatientClient, reading key: [UInt8], dropsLostLeases: Bool, _ fill: (KeyPlan) throws(ClientError) -> Void
    ) throws(ClientError) -> KeyPlan {
        var attempts = 0
        while true {
            let plan = KeyPlan(cluster, reading: key, try cluster.header(reading: key), dropsLostLeases: dropsLostLeases)
            do throws(ClientError) {
                try fill(plan)
                plan.bar.finish(plan.compared, of: plan.expected)
                return plan
            } catch {
                plan.bar.interrupt()
                attempts += 1
                guard error.isCompacted, attempts < 5 else { throw error }
            }
        }
    }

    /// The keys' guards cannot notice a restore: a mod revision may be equal by chance, and that of a missing key is always 0.
    func checkSameCluster() throws(ClientError) {
        let now: ResponseHeader = try cluster.header(reading: readableKey)
        guard now.clusterID != clusterID || now.revision < revision else { return }
        let change: String =
            now.clusterID == clusterID
            ? "its revision has gone back from \(revision) to \(now.revision)"
            : "its ID was \(String(clusterID, radix: 16)), and is \(String(now.clusterID, radix: 16))"
        throw ClientError(code: GRPCCode.aborted, message: "the cluster has been restored or replaced since the preview: \(change)")
    }

    package typealias Visit = (Mvccpb.KeyValue) throws(ClientError) -> Void

    /// `wanted` visits the keys that the range should have, in ascending order. Keys that `selects` refuses are ignored on both sides.
    package func compare(
        _ range: RawKeyRange, mode: Mode, selects: @escaping ([UInt8]) -> Bool = { _ in true }, _ wanted: (Visit) throws(ClientError) -> Void
    ) throws(ClientError) {
        let pages = KeyPages(cluster, range, at: revision)
        try wanted { pair throws(ClientError) in
            compared += 1
            if compared % 256 == 0 { bar.update(compared, of: expected) }
            guard selects(pair.key) else { return }
            if mode == .overwrite { return try add(pair, present: try pages.find(pair.key), mode) }
            while let present = try pages.next(through: pair.key) {
                if present.key == pair.key { return try add(pair, present: present, mode) }
                if selects(present.key) { add(unwanted: present, mode) }
            }
            try add(pair, present: nil, mode)
        }
        while mode != .overwrite, let present = try pages.next() {
            if selects(present.key) { add(unwanted: present, mode) }
        }
    }

    private func add(unwanted pair: Mvccpb.KeyValue, _ mode: Mode) {
        if mode == .exact { deletions.append(Change(key: pair.key, value: nil, modRevision: pair.modRevision)) } else { kept += 1 }
    }

    private func add(_ wanted: Mvccpb.KeyValue, present: Mvccpb.KeyValue?, _ mode: Mode) throws(ClientError) {
        // A key whose lease is gone may have been written again by its owner, under a new one.
        if let present, present.value == wanted.value, try present.lease == wanted.lease ? true : !exists(wanted.lease) {
            unchanged += 1
            return
        }
        if let present, mode.keeps(present, inPlaceOf: wanted) {
            kept += 1
            return spared.append(Change(key: present.key, value: nil, modRevision: present.modRevision))
        }
        let change = Change(key: wanted.key, value: wanted.value, lease: wanted.lease, modRevision: present?.modRevision ?? 0)
        guard var change = try checkingLease(change) else { return }
        change.grows = wanted.value.count > present?.value.count ?? 0
        if present == nil { creations.append(change) } else { changes.append(change) }
    }

    /// The change as it can be written; nil if it is left out.
    func checkingLease(_ change: Change) throws(ClientError) -> Change? {
        if try exists(change.lease) { return change }
        lostLeases.append(Change(key: change.key, value: nil, lease: change.lease, modRevision: change.modRevision))
        return dropsLostLeases ? Change(key: change.key, value: change.value, modRevision: change.modRevision) : nil
    }

    /// For when a lease has ended since it was looked up.
    func forgetLeases() { leaseExists = [:] }

    private func exists(_ lease: Int64) throws(ClientError) -> Bool {
        if lease == 0 { return true }
        if let known = leaseExists[lease] { return known }
        let exists = try cluster.ask { client throws(ClientError) in try client.lease(lease) }.timeToLive >= 0
        leaseExists[lease] = exists
        return exists
    }
}
