import Auth
import EtcdBase
import EtcdWire
import Lease
import MVCC
import Membership
import Raft
import Storage
import StoreV2

/// What the committed entries of the log have made: keys with their history, leases, alarms, members and versions, and the
/// position in the log that all of this belongs to.
///
/// `apply` (in `+Apply`) turns a committed request into state and an answer; `read` (in `+Read`) answers queries. A start and a
/// snapshot from the leader build this value in the same way, from a database. The value knows nothing of consensus, clients or
/// other members. It is owned by the replica's thread.
///
/// Members, versions and alarms are rows of the database too. The methods below change both together, and nothing else does.
///
/// Another module copies the whole value to call a method that is neither `mutating` nor `@inlinable`. The request path avoids such calls.
@usableFromInline
package struct ReplicatedState: ~Copyable {
    package var configuration: Configuration
    package var store: Store
    package var lessor: Lessor
    package internal(set) var auth: AuthStore
    /// What logins have given out. Unlike the rest, this is not in the database, and each member forgets tokens on its own.
    package var tokens: SimpleTokens
    /// The keys of the v2 API, and the members once more, whose changes share an index with these keys.
    package var v2: V2Store
    /// At the start the v2 store was that of the `.snap` file. The entries after it are applied to it even where the database has them.
    package private(set) var replaysV2 = false
    /// The database has rows of an earlier v2 store.
    private let hasOutdatedV2: Bool
    package private(set) var alarms: Alarms
    package private(set) var membership: Membership {
        didSet { (isLearner, newcomer) = (membership[configuration.memberID]?.isLearner ?? false, membership.newcomer ?? .zero) }
    }
    /// Whether this member is one. Each batch of requests asks.
    package private(set) var isLearner: Bool
    /// That of the membership, or zero. Each batch of entries asks.
    package private(set) var newcomer: MemberID
    /// Rises with every change of `membership`, so that its readers need not compare.
    package private(set) var membershipVersion: UInt64 = 0

    /// Oldest first.
    package private(set) var takeovers: [Sitepb.Takeover] = []

    /// The last entry applied, and its term.
    package private(set) var applied: LogIndex
    package private(set) var appliedTerm: Term
    /// The last entry whose effect the database held when this value was made. Entries up to here are replayed for Raft's
    /// configuration only.
    @usableFromInline package private(set) var consistentIndex: LogIndex
    /// The membership as of `applied`, during a replay. Nil if it is unknown what it was at the log's beginning.
    private var replayedMembership: Membership?
    /// Raft's configuration at the log's beginning.
    private let baseConfiguration: ConfState

    /// What was written since the watches were last told.
    package internal(set) var changes = ChangeSet()
    /// How many of `changes` the lessor has been told of.
    var leasesSeen = 0
    /// The transaction that was decoded last.
    package var plan = TxnPlan()
    var leaseWriters = LeaseWriters()
    /// What `apply` has to report besides its result.
    var notices: AppliedRequest.Notices = []
    package internal(set) var counted = OperationCounts()
    /// The last cluster version that had no effect, to be reported.
    package var ignoredVersion: Version?
    /// The last request was about a range of keys, and may have taken long.
    package var isBroad = false
    /// This member's file system is nearly full. Unlike the rest, this is not replicated.
    package var isDiskLow = false
    package var space = SpaceNotes()

    /// Reads the database that belongs to the log after `snapshot` (nil: the log begins at index 0). Loaded in the order of
    /// formats.md §7.4: leases, keys, alarms, users, members. A state without `loadsKeys` only shows that the rest can be read:
    /// it keeps no leases and no v2 values.
    package init(
        _ configuration: Configuration, consuming backend: consuming Backend, after snapshot: RaftSnapshot?, hashSeed: UInt64,
        now: Instant, loadsKeys: Bool = true
    ) throws(RecoveryError) {
        let found = backend.appliedIndex
        var lessor = Lessor(minimumTTL: configuration.minimumLeaseTTL, checkpointInterval: configuration.leaseCheckpointInterval)
        try Self.readLeases(backend) { if loadsKeys { lessor.recover($0, now: now) } }
        let alarms = try explained { () throws(DamagedRow) in try Alarms(from: backend) }
        let auth = try explained { () throws(DamagedRow) in try AuthStore(from: backend) }
        let membership = try explained { () throws(DamagedRow) in try Membership(clusterID: configuration.clusterID, from: backend) }
        let v2 = try explained { () throws(DamagedRow) in try V2Store(from: backend, keepsValues: loadsKeys) }
        let takeovers = try explained { () throws(DamagedRow) in try Self.takeovers(in: backend) }
        let store = try Self.load(backend, &lessor, hashSeed, loadsKeys)
        if let fault = store.backend.fault { throw RecoveryError(fault) }
        self.init(configuration, store, lessor, alarms, auth, v2, membership, after: snapshot, consistentIndex: found)
        self.takeovers = takeovers
        completeRows()
    }

    private init(
        _ configuration: Configuration, _ store: consuming Store, _ lessor: consuming Lessor, _ alarms: Alarms, _ auth: AuthStore,
        _ storedV2: consuming V2Store, _ membership: Membership, after snapshot: RaftSnapshot?, consistentIndex: LogIndex
    ) {
        self.configuration = configuration
        self.store = store
        self.lessor = lessor
        self.alarms = alarms
        self.auth = auth
        tokens = SimpleTokens(lifetime: configuration.tokenLifetime)
        self.membership = membership
        isLearner = membership[configuration.memberID]?.isLearner ?? false
        newcomer = membership.newcomer ?? .zero
        applied = snapshot?.index ?? .zero
        appliedTerm = snapshot?.term ?? .zero
        self.consistentIndex = consistentIndex
        baseConfiguration = snapshot?.configuration ?? ConfState()
        let text = snapshot?.data ?? Bytes()
        var tree = V2Store()
        if snapshot == nil || !text.isEmpty, let read = try? V2Store(snapshot: text.span) {
            tree = read
            replayedMembership = Membership(clusterID: configuration.clusterID, v2Files: tree.files(below: "/0"))
        } else {
            // A snapshot of 3.8 has no v2 store. Without one that can be read, the database tells which replayed changes had an effect.
            replayedMembership = nil
            tree.describe(membership)
        }
        // Rows that came with a Go leader's database may be left from the time when this implementation ran there. Then the text, which is as
        // old as the database, has another index.
        let isCurrent = replayedMembership == nil || snapshot.map { $0.index < consistentIndex || tree.index == storedV2.index } ?? true
        hasOutdatedV2 = storedV2.isStored && !isCurrent
        replaysV2 = !(storedV2.isStored && isCurrent)
        v2 = replaysV2 ? tree : storedV2
        #if PLANTED_BUGS
            if PlantedBug.isActive(.applyTwice) { self.consistentIndex = .zero }
        #endif
    }

    /// Adds what etcd expects in every database, and what another implementation may have left out.
    private mutating func completeRows() {
        auth.completeRows(in: &store.backend)
        // A Go member does not store the position of entries that change nothing.
        if store.backend.appliedIndex < applied { store.backend.setAppliedIndex(applied, term: appliedTerm) }
        if hasOutdatedV2 { V2Store.deleteRows(in: &store.backend) }
        // The rows belong to the database's position in the log. So they wait for the end of a replay.
        guard applied >= consistentIndex else { return }
        if replaysV2 { keepV2() }
        correctMembers()
    }

    /// The log decides who the members are. etcd 3.5 does not read their rows, and overwrites them with the members as they were added when it replays its log.
    private mutating func correctMembers() {
        guard let logged = replayedMembership else { return }
        let announced: Membership = Membership(clusterID: configuration.clusterID, v2Files: v2.files(below: "/0"))
        dropMembers(outside: logged)
        for stored in membership.sorted {
            let id: MemberID = stored.id
            if membership.removed.contains(id) { membership.remove(id) }
            if let member = logged[id] { membership.update(id, peerURLs: member.peerURLs, isLearner: member.isLearner) }
            if stored.clientURLs.isEmpty, let member = announced[id], !member.clientURLs.isEmpty {
                membership.setAttributes(id, name: member.name, clientURLs: member.clientURLs, endsOnV2: false)
            }
            guard membership[id] != stored else { continue }
            membershipVersion += 1
            storeMember(id)
        }
    }

    /// A restore or a forced start by etcd up to 3.5 leaves the rows of the earlier members in the database.
    private mutating func dropMembers(outside logged: Membership) {
        let base: ConfState = baseConfiguration
        func isMember(_ id: MemberID) -> Bool { logged[id] != nil || base.contains(id) }
        // The log of an `etcdutl backup` names no member until a cluster is forced on it.
        guard isMember(configuration.memberID) else { return }
        for id in membership.sorted.map(\.id) where !isMember(id) && !membership.removed.contains(id) {
            membership.forget(id)
            membershipVersion += 1
            store.backend.delete(.members, key: Bytes(id.hex).span)
        }
    }

    private static func readLeases(_ backend: borrowing Backend, _ take: (LeaseRow) -> Void) throws(RecoveryError) {
        var failure: LeaseError?
        backend.scan(.lease) { key, value in
            do throws(LeaseError) { take(try LeaseRow(key: key, value: value)) } catch { failure = error }
            return failure == nil
        }
        if let failure { throw RecoveryError(failure.message) }
    }

    private static func load(
        _ backend: consuming Backend, _ lessor: inout Lessor, _ hashSeed: UInt64, _ loadsKeys: Bool
    ) throws(RecoveryError) -> Store {
        do throws(StoreError) {
            return try Store(backend: backend, hashSeed: hashSeed, loadsKeys: loadsKeys) { lease, key in
                #if PLANTED_BUGS
                    if PlantedBug.isActive(.leaseAttachLost) { return }
                #endif
                // A row and its lease are committed together. If the lease is missing, its row was damaged, and the keys stay.
                try? lessor.attach(key, to: lease)
            }
        } catch {
            throw RecoveryError(error.description)
        }
    }

    /// The leader's state, from a snapshot that this member needed, takes the place of this one.
    package mutating func replace(by newer: consuming ReplicatedState) {
        precondition(newer.applied > applied, "a snapshot may not take a member back")
        newer.v2.replace(&v2)
        let (counted, isDiskLow, version) = (counted, isDiskLow, membershipVersion)
        // A token of a user who was deleted or got another password meanwhile must not be valid.
        let tokens = newer.auth.revision == auth.revision ? tokens : newer.tokens
        #if PLANTED_BUGS
            let earlier = auth
        #endif
        self = newer
        #if PLANTED_BUGS
            if PlantedBug.isActive(.snapshotWithoutUsers) { auth = earlier }
        #endif
        self.tokens = tokens
        (self.counted, self.isDiskLow, membershipVersion) = (counted, isDiskLow, version + 1)
        // A Go leader's database has no row for them.
        setHeldAlarms(heldAlarms)
    }

    /// Frees the keys, the leases and the v2 keys, so that those of the state that replaces this one have room.
    package mutating func unloadKeys() {
        store.unloadKeys()
        v2.unload()
        lessor = Lessor(minimumTTL: configuration.minimumLeaseTTL, checkpointInterval: configuration.leaseCheckpointInterval)
    }

    // MARK: - Position in the log

    /// Whether the entry's effect was in the database at the start, so that it may change nothing but Raft's configuration.
    @inlinable package func isReplayed(_ index: LogIndex) -> Bool { index <= consistentIndex }

    /// The next entry has had its effect.
    package mutating func advance(to entry: Entry) {
        precondition(entry.index == applied.next && entry.term >= appliedTerm, "entries are applied in the order of the log")
        applied = entry.index
        appliedTerm = entry.term
        if applied == consistentIndex { correctMembers() }
    }

    /// Stores the position together with what was applied since the last call.
    package mutating func storePosition() {
        guard applied > consistentIndex else { return }
        assert(applied >= store.backend.appliedIndex, "the database must not be ahead of what is applied")
        store.backend.setAppliedIndex(applied, term: appliedTerm)
    }

    // MARK: - Members and versions

    /// Why the change may have no effect; nil if it may. Every member must decide alike, in a replay too: entries that the database
    /// holds already are checked against the membership as it was then.
    package func refusal(of change: LoggedChange, at index: LogIndex) -> MembershipError? {
        let (present, earlier, maxLearners): (Membership, Membership?, Int) = (membership, replayedMembership, configuration.maxLearners)
        if isReplayed(index) { return Self.refusal(ofReplayed: change, then: earlier, now: present) }
        return Self.refusal(ofNew: change, present, maxLearners: maxLearners)
    }

    private static func refusal(ofNew change: LoggedChange, _ membership: Membership, maxLearners: Int) -> MembershipError? {
        // Up to 3.5 the number is fixed, and members must agree.
        let isOld = membership.version.map { $0.minorRelease < Version(3, 6) } ?? false
        var limit: Int = maxLearners
        if case .addLearner(_, let description) = change, let logged = description.maxLearners { limit = Int(clamping: logged) }
        return membership.refusal(of: change, maxLearners: isOld ? 1 : limit)
    }

    private static func refusal(ofReplayed change: LoggedChange, then replayedMembership: Membership?, now membership: Membership) -> MembershipError?
    {
        if replayedMembership == nil, case .addVoter(let id, _) = change, membership[id] == nil, !membership.removed.contains(id) {
            return .idNotFound
        }
        // The number may have been another then. The database knows whether the learner was accepted.
        let refusal = replayedMembership?.refusal(of: change, maxLearners: .max)
        guard refusal == nil, case .addLearner(let id, let description) = change, !description.isPromotion else { return refusal }
        return membership[id] != nil || membership.removed.contains(id) ? nil : .tooManyLearners
    }

    /// Puts a change into effect. Requires that `refusal(of:at:)` was nil.
    package mutating func apply(_ change: LoggedChange, at index: LogIndex) {
        guard !isReplayed(index) else {
            replayedMembership?.apply(change)
            if replaysV2, let replayedMembership { v2.note(change, replayedMembership[change.member]) }
            return
        }
        assert(refusal(of: change, at: index) == nil)
        let waiting: MemberID = newcomer
        membership.apply(change)
        membershipVersion += 1
        if waiting != newcomer { storeMember(waiting) }
        let id = change.member
        v2.note(change, membership[id])
        keepV2()
        storeMember(id)
    }

    /// To be called after a change has had its effect. A removal may name the spare that takes the place. A spare no longer waits for its promotion
    /// once another voter has come.
    package mutating func noteSpares(after change: LoggedChange, context: Bytes) {
        switch change {
        case .remove(let id):
            guard let spare = try? MemberDescription(json: context.span), spare.replaces == id.rawValue else { return }
            if membership[MemberID(spare.id)]?.isLearner == true { setReplaced(id, by: MemberID(spare.id)) }
        case .addVoter: for spare in membership.learners where spare.replaces != nil { setReplaced(nil, by: spare.id) }
        case .addLearner, .update: break
        }
    }

    private mutating func setReplaced(_ voter: MemberID?, by spare: MemberID) {
        membership.setReplaced(voter, by: spare)
        membershipVersion += 1
        storeMember(spare)
    }

    private mutating func storeMember(_ id: MemberID) {
        if let member = membership[id] {
            store.backend.put(.members, key: Bytes(id.hex).span, value: Bytes(member.json).span)
        } else if membership.removed.contains(id) {
            store.backend.delete(.members, key: Bytes(id.hex).span)
            store.backend.put(.membersRemoved, key: Bytes(id.hex).span, value: Bytes("removed").span)
        }
    }

    package mutating func storeConfiguration(_ configuration: ConfState) {
        store.backend.put(.meta, key: Bytes("confState").span, value: Bytes(configuration.json).span)
    }

    /// What a member says about itself after its start. The attributes of a member that was removed meanwhile mean nothing.
    mutating func setAttributes(of id: MemberID, name: String, clientURLs: [String], endsOnV2: Bool) {
        guard membership[id] != nil else { return }
        membership.setAttributes(id, name: name, clientURLs: clientURLs, endsOnV2: endsOnV2)
        v2.setAttributes(of: id, name: name, clientURLs: clientURLs)
        keepV2()
        membershipVersion += 1
        storeMember(id)
        guard id == configuration.memberID, name == configuration.name, clientURLs == configuration.clientURLs,
            membership[id]?.site == configuration.site, membership[id]?.neverLeads == configuration.neverLeads
        else { return }
        notices.insert(.announced)
    }

    /// To be called before `setAttributes`, which stores the member.
    mutating func setSite(of id: MemberID, _ site: String, neverLeads: Bool) {
        if id != configuration.memberID, !site.isEmpty, let member = membership[id], member.isStarted, member.site.isEmpty {
            notices.insert(.siteLearnt)
        }
        membership.setSite(of: id, site, neverLeads: neverLeads)
    }

    mutating func setTakeovers(_ all: [Sitepb.Takeover]) {
        takeovers = all
        membershipVersion += 1
        store.backend.put(.cluster, key: Bytes(Self.takeoversKey).span, value: Sitepb.Takeovers.with { $0.takeovers = all }.encoded().span)
    }

    /// The next of the changes of which a takeover consists, against the membership as it was at that entry.
    func nextChange(for takeover: Sitepb.Takeover, at index: LogIndex) -> LoggedChange? {
        let (present, earlier): (Membership, Membership?) = (membership, replayedMembership)
        return (isReplayed(index) ? earlier : present)?.nextChange(for: takeover)
    }

    /// A version that this member's release cannot serve has no effect. No leader sets one, since it asks all members for theirs; an entry that does so all
    /// the same must not end the member, or it would end it again at every start.
    mutating func setClusterVersion(_ version: Version) {
        guard ClusterVersions.startRefusal(own: configuration.version, cluster: version) == nil else {
            ignoredVersion = version
            return
        }
        membership.version = version
        v2.setClusterVersion(version)
        keepV2()
        membershipVersion += 1
        notices.insert(.clusterVersionSet)
        store.backend.put(.cluster, key: Bytes("clusterVersion").span, value: Bytes(version.description).span)
        // Nothing that this release writes is newer than 3.5, so that the database's format may follow at once.
        if let storage = membership.storageVersion {
            store.backend.put(.meta, key: Bytes("storageVersion").span, value: Bytes(storage.description).span)
        } else {
            store.backend.delete(.meta, key: Bytes("storageVersion").span)
        }
    }

    /// Nil: no downgrade is under way.
    mutating func setDowngradeTarget(_ target: Version?) {
        membership.downgradeTarget = target
        membershipVersion += 1
        store.backend.put(.cluster, key: Bytes("downgrade").span, value: Bytes(DowngradeRules.row(target: target)).span)
    }

    /// Throws if this release must not run in the cluster.
    package func checkVersion() throws(RecoveryError) {
        if let refusal = ClusterVersions.startRefusal(own: configuration.version, cluster: membership.version) { throw RecoveryError(refusal) }
    }

    /// As `Maintenance.Status` reports it: without a row, the format is 3.5's.
    package var reportedStorageVersion: Version? {
        membership.version.map { _ in membership.storageVersion ?? Version(3, 5) }
    }

    // MARK: - Alarms

    mutating func raise(_ alarm: Alarms.Alarm) {
        guard alarms.raise(alarm) else { return }
        store.backend.put(.alarm, key: alarm.message.encoded().span, value: RawSpan())
    }

    /// Whether it was raised.
    mutating func disarm(_ alarm: Alarms.Alarm) -> Bool {
        guard alarms.disarm(alarm) else { return false }
        store.backend.delete(.alarm, key: alarm.message.encoded().span)
        return true
    }
}

extension Alarms.Alarm {
    var message: Etcdserverpb.AlarmMember {
        .with {
            $0.memberID = member.rawValue
            $0.alarm = .init(rawValue: kind)
        }
    }
}
