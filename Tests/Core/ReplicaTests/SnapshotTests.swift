import EtcdBase
import EtcdWire
import Membership
import Raft
import Replica
import StateMachine
import Storage
import Testing

private func watch(_ key: String, from revision: Int64 = 0) -> Etcdserverpb.WatchRequest {
    .with {
        $0.requestUnion = .createRequest(
            .with {
                $0.key = Array(key.utf8)
                $0.startRevision = revision
            })
    }
}

private func shortLog() -> ReplicaConfiguration {
    var configuration = ReplicaConfiguration()
    configuration.snapshotCount = 10
    configuration.catchUpEntries = 5
    return configuration
}

extension TestCluster {
    func write(_ count: Int, through member: TestMember, key: String = "key") throws {
        for number in 0..<count {
            _ = try call(member, .put, put(key, "\(number)"), Etcdserverpb.PutResponse.self)
            advance(.milliseconds(10))
        }
    }

    func revision(at member: TestMember) throws -> Int64? {
        try call(member, .range, range("none", serializable: true), Etcdserverpb.RangeResponse.self)?.header?.revision
    }
}

@Suite struct SnapshotTests {
    /// A cluster with a follower that was down for so long that the log no longer has the entries it needs.
    private func clusterWithLaggard(_ writes: Int = 60) throws -> (TestCluster, leader: TestMember, laggard: TestMember) {
        let cluster = try TestCluster(3, shortLog())
        let leader = cluster.elect()
        let laggard = cluster.followers[0]
        cluster.cutOff = [laggard.id]
        try cluster.write(writes, through: leader)
        return (cluster, leader, laggard)
    }

    @Test func `a long read of the present revision may be repeated when the leader's database has compacted it`() throws {
        let cluster = try TestCluster(3, shortLog())
        let (leader, laggard) = (cluster.elect(), cluster.followers[0])
        for number in 0..<300 { _ = try cluster.call(leader, .put, put("key\(number)", "old"), Etcdserverpb.PutResponse.self) }
        #expect(try cluster.value("key299", at: laggard) == "old")
        (cluster.cutOff, laggard.doesReads) = ([laggard.id], false)
        let compare = Etcdserverpb.TxnRequest.with {
            $0.compare = [.with { ($0.key, $0.rangeEnd, $0.target, $0.targetUnion) = ([0], [0], .value, .value(Array("old".utf8))) }]
            $0.success = [.with { $0.request = .requestRange(range("key0", serializable: true)) }]
        }
        let ticket = cluster.send(laggard, .txn, compare)
        try cluster.write(60, through: leader, key: "key0")
        _ = try cluster.call(leader, .compact, Etcdserverpb.CompactionRequest.with { $0.revision = 360 }, Etcdserverpb.CompactionResponse.self)
        cluster.advance(.seconds(1))
        cluster.cutOff = []
        #expect(try cluster.value("key0", at: laggard) == "59")
        laggard.doesReads = true
        let hasFailed = cluster.wait { laggard.failure(ticket) != nil }
        #expect(hasFailed && laggard.failure(ticket)?.text == Etcdserverpb.StatusResponse.notCaughtUp)
    }

    @Test func `a member that needs entries which the log no longer has gets the leader's database`() throws {
        let (cluster, leader, laggard) = try clusterWithLaggard()
        cluster.cutOff = []
        let value = try cluster.value("key", at: laggard)
        #expect(value == "59")
        let installed = laggard.replica?.counters.snapshotsInstalled
        #expect(installed == 1)
        try cluster.write(1, through: laggard, key: "after")
        let after = try cluster.value("after", at: leader)
        #expect(after == "0")
    }

    /// The commit index of the entries after the snapshot was saved before them. After a power loss between the two, the member refused to start.
    @Test func `a snapshot is taken together with the entries after it`() throws {
        let (cluster, leader, laggard) = try clusterWithLaggard()
        cluster.heldSnapshots = []
        cluster.cutOff = []
        let held = cluster.wait { cluster.heldSnapshots?.isEmpty == false }
        #expect(held)
        try cluster.write(5, through: leader, key: "later")
        cluster.deliverSnapshots()
        let value = try cluster.value("later", at: laggard)
        #expect(value == "4" && laggard.fatal == nil)
    }

    /// Anybody can send a database in the leader's name. One of the two took the other's place, or the member ended.
    @Test(arguments: [true, false], [0, 1] as [UInt64])
    func `a second database cannot take the place of the leader's`(isFirst: Bool, earlierTerm: UInt64) throws {
        let (cluster, leader, laggard) = try clusterWithLaggard()
        cluster.heldSnapshots = []
        cluster.cutOff = []
        let held = cluster.wait { cluster.heldSnapshots?.isEmpty == false }
        #expect(held)
        var forged = try #require(cluster.heldSnapshots?.first).1.message
        let metadata = try #require(forged.snapshot?.metadata)
        forged.snapshot?.metadata = SnapshotMetadata(
            index: metadata.index, term: Term(metadata.term.rawValue - earlierTerm), confState: ConfState(voters: [laggard.id]))
        func forge() { laggard.step(.snapshotReceived(forged, SnapshotFile(content: MemoryDisk(), bytes: 0, version: "")), now: cluster.now) }
        // The leader's next entries are what makes a snapshot count.
        cluster.lets = { $0.kind != .append || $0.to != laggard.id }
        if isFirst { forge() }
        cluster.deliverSnapshots()
        if !isFirst { forge() }
        cluster.settle()
        cluster.lets = { _ in true }
        let value = try cluster.value("key", at: laggard)
        #expect(value == "59" && laggard.fatal == nil && laggard.status.leader == leader.id)
        cluster.cutOff = [laggard.id]
        cluster.advance(.seconds(10))
        #expect(!laggard.status.isLeader)
    }

    @Test func `a quota that is set during an installation applies to the installed database`() throws {
        let (cluster, _, laggard) = try clusterWithLaggard()
        laggard.doesJobs = false
        cluster.cutOff = []
        let arrived = cluster.wait { laggard.snapshot != nil && laggard.received[laggard.snapshot!.index] != nil }
        #expect(arrived)
        laggard.replica?.setQuota(50_000)
        cluster.doJobs(laggard)
        #expect(try cluster.value("key", at: laggard) == "59")
        let refusal = cluster.refusal(laggard, .put, put("large", String(repeating: "x", count: 60_000)))
        #expect(refusal == "etcdserver: mvcc: database space exceeded")
    }

    @Test func `after a crash between the record of a snapshot and its installation, the start installs it`() throws {
        let (cluster, _, laggard) = try clusterWithLaggard()
        laggard.doesJobs = false
        cluster.cutOff = []
        let arrived = cluster.wait { laggard.snapshot != nil && laggard.received[laggard.snapshot!.index] != nil }
        #expect(arrived)
        laggard.doesJobs = true
        try cluster.restart(laggard)
        let value = try cluster.value("key", at: laggard)
        #expect(value == "59")
    }

    /// The leader kept them for two election timeouts. A member that got its large database late, or the entries slowly, needed another one again and
    /// again.
    @Test func `the log keeps the entries after a snapshot until the member has them`() throws {
        let (cluster, leader, laggard) = try clusterWithLaggard()
        cluster.heldSnapshots = []
        cluster.cutOff = []
        let held = cluster.wait { cluster.heldSnapshots?.isEmpty == false }
        #expect(held)
        cluster.lets = { $0.kind != .append || $0.to != laggard.id }
        cluster.deliverSnapshots()
        cluster.heldSnapshots = []
        cluster.advance(.milliseconds(2200))
        try cluster.write(60, through: leader, key: "later")
        cluster.lets = { _ in true }
        let value = try cluster.value("later", at: laggard)
        #expect(value == "59" && cluster.heldSnapshots?.isEmpty == true)
        // From then on the log is cut again.
        cluster.cutOff = [laggard.id]
        try cluster.write(60, through: leader)
        cluster.cutOff = []
        #expect(cluster.wait { cluster.heldSnapshots?.isEmpty == false })
    }

    /// While one follower hung, the leader kept its whole log in memory.
    @Test func `the log is cut when the entries after a snapshot are larger than the database`() throws {
        var configuration = shortLog()
        configuration.catchUpBytes = 0
        let cluster = try TestCluster(5, configuration)
        let leader = cluster.elect()
        let followers = cluster.followers
        // It deletes nothing, and takes room in the log only.
        let deletion = Etcdserverpb.DeleteRangeRequest.with { $0.key = [UInt8](repeating: 1, count: 10_000) }
        cluster.heldSnapshots = []
        for count in 1...2 {
            cluster.cutOff = [followers[count].id]
            for _ in 0..<30 {
                _ = try cluster.call(leader, .deleteRange, deletion, Etcdserverpb.DeleteRangeResponse.self)
                try cluster.write(1, through: leader)
            }
            cluster.cutOff = []
            // The first never gets its database.
            #expect(cluster.wait { cluster.heldSnapshots?.count == count })
        }
    }

    /// A stranger dials the leader in a follower's name, and gets an entry. It has sent the follower a database that seems to hold it. The leader's
    /// next append comes after that entry.
    @Test func `entries that went astray do not confirm a stranger's database`() throws {
        let cluster = try TestCluster()
        let leader = cluster.elect()
        let follower = cluster.followers[0]
        try cluster.write(5, through: leader)
        let last = try #require(follower.entries.last)
        cluster.lets = { $0.kind != .append || $0.to != follower.id }
        try cluster.write(1, through: leader, key: "astray")
        let confState = ConfState(voters: cluster.members.map(\.id))
        let snapshot = Snapshot(metadata: SnapshotMetadata(index: last.index.next, term: last.term, confState: confState))
        let message = Message(.snapshot, from: leader.id, to: follower.id, term: last.term, snapshot: snapshot)
        follower.step(.snapshotReceived(message, SnapshotFile(content: MemoryDisk(), bytes: 0, version: "")), now: cluster.now)
        cluster.settle()
        // The follower dials as soon as its own connection has ended.
        follower.step(.appendsBegin(from: leader.id), now: cluster.now)
        cluster.lets = { _ in true }
        let value = try cluster.value("astray", at: follower)
        #expect(value == "0" && follower.fatal == nil && follower.received.isEmpty)
    }

    /// The database was let go between the turn's input that confirmed it and the turn's end, and the member trapped.
    @Test func `a confirmed database stays when the leader's appends begin anew in the same turn`() throws {
        let (cluster, leader, laggard) = try clusterWithLaggard()
        cluster.heldSnapshots = []
        cluster.cutOff = []
        let held = cluster.wait { cluster.heldSnapshots?.isEmpty == false }
        #expect(held)
        var confirmation: Message?
        cluster.lets = { message in
            guard message.kind == .append, message.to == laggard.id else { return true }
            confirmation = message
            return false
        }
        cluster.deliverSnapshots()
        cluster.heldSnapshots = []
        let append = try #require(confirmation)
        laggard.step(.peer([append]), now: cluster.now)
        laggard.step(.appendsBegin(from: leader.id), now: cluster.now)
        cluster.lets = { _ in true }
        let value = try cluster.value("key", at: laggard)
        #expect(value == "59" && laggard.fatal == nil && cluster.heldSnapshots?.isEmpty == true)
    }

    @Test func `a database of a later release is refused before it takes the place of this member's`() throws {
        let cluster = try TestCluster(1)
        let member = cluster.elect()
        cluster.advance(.seconds(1))
        var configuration = member.configuration
        configuration.memberID = member.id
        let applied = try #require(member.entries.last)
        let metadata = SnapshotMetadata(index: applied.index, term: applied.term, confState: ConfState(voters: [member.id]))
        let message = Message(.snapshot, from: MemberID(2), to: member.id, term: applied.term, snapshot: Snapshot(metadata: metadata))
        let loader = try #require(DatabaseLoader(message, configuration: configuration, now: cluster.now))
        let disk = member.disk.copy()
        try loader.check(.memory(disk))
        var backend = try Backend(.memory(disk))
        backend.put(.cluster, key: Array("clusterVersion".utf8), value: Array("99.0.0".utf8))
        let batch = backend.seal()
        try backend.makeWriter().commit(try #require(batch))
        #expect { try loader.check(.memory(disk)) } throws: { "\($0)".contains("the cluster is at 99.0.0") }
    }

    @Test func `reads wait while the leader's database is being installed, and the member stays alive`() throws {
        let (cluster, leader, laggard) = try clusterWithLaggard()
        laggard.doesJobs = false
        cluster.cutOff = []
        let arrived = cluster.wait { laggard.received.isEmpty == false }
        #expect(arrived)
        cluster.advance(.seconds(3))
        let leaderBefore = laggard.status.leader
        #expect(leaderBefore == leader.id)
        let overdue = cluster.send(laggard, .range, range("key", serializable: true))
        cluster.advance(.seconds(8))
        let waiting = cluster.send(laggard, .range, range("key", serializable: true))
        let probe = cluster.send(laggard, .probeSerializable, Etcdserverpb.StatusRequest())
        let texts = [overdue, waiting, probe].map { ticket in laggard.answers.first { $0.ticket == ticket }?.text }
        #expect(texts == [CallError.notCaughtUp.text, nil, ""])
        cluster.doJobs(laggard)
        let answer = try laggard.answer(waiting, Etcdserverpb.RangeResponse.self)
        #expect(answer?.kvs.map(\.value) == [Array("59".utf8)])
    }

    /// A second snapshot arrived during the installation of the first one, and the member panicked.
    @Test func `etcd 18055: two snapshots in quick succession are both survived`() throws {
        let (cluster, leader, laggard) = try clusterWithLaggard()
        laggard.doesJobs = false
        cluster.cutOff = []
        let first = cluster.wait { laggard.received.count == 1 }
        // Until the leader knows that the member has caught up, it keeps the entries after the snapshot.
        cluster.advance(.seconds(1))
        cluster.cutOff = [laggard.id]
        try cluster.write(60, through: leader)
        cluster.cutOff = []
        let second = cluster.wait { laggard.received.count == 2 }
        #expect(first && second)
        cluster.doJobs(laggard)
        try cluster.write(1, through: leader)
        let value = try cluster.value("key", at: laggard)
        #expect(value == "0" && laggard.fatal == nil)
        let revisions = (try cluster.revision(at: laggard), try cluster.revision(at: leader))
        #expect(revisions.0 == revisions.1)
    }

    /// A snapshot was installed during a defragmentation, and one destroyed the file of the other.
    @Test func `etcd 20271: a snapshot that comes during a defragmentation waits for it`() throws {
        let (cluster, _, laggard) = try clusterWithLaggard()
        laggard.doesJobs = false
        let ticket = cluster.send(laggard, .defragment, Etcdserverpb.DefragmentRequest())
        cluster.cutOff = []
        let arrived = cluster.wait { !laggard.received.isEmpty }
        #expect(arrived)
        let second = cluster.send(laggard, .defragment, Etcdserverpb.DefragmentRequest())
        cluster.doJobs(laggard)
        let answers = try (laggard.answer(ticket, Etcdserverpb.DefragmentResponse.self), laggard.answer(second, Etcdserverpb.DefragmentResponse.self))
        #expect(answers.0 != nil && answers.1 != nil)
        let value = try cluster.value("key", at: laggard)
        #expect(value == "59")
    }

    /// When a member got a snapshot, its watchers saw some events twice, or not at all.
    @Test func `etcd 15271: a watch goes on across a snapshot without a gap and without a repetition`() throws {
        let cluster = try TestCluster(3, shortLog())
        let leader = cluster.elect()
        let laggard = cluster.followers[0]
        let stream = cluster.send(laggard, .watch, watch("key"))
        try cluster.write(5, through: leader)
        cluster.cutOff = [laggard.id]
        try cluster.write(60, through: leader)
        cluster.cutOff = []
        _ = try cluster.value("key", at: laggard)
        try cluster.write(5, through: leader)
        cluster.advance(.seconds(1))
        let events = try laggard.stream(stream, Etcdserverpb.WatchResponse.self).flatMap(\.events).compactMap { $0.kv?.modRevision }
        #expect(events == Array(2...71))
        let installed = laggard.replica?.counters.snapshotsInstalled
        #expect(installed == 1)
    }

    /// On a member that lagged, a watch from a future revision got events of earlier revisions.
    @Test func `etcd 20221: a watch from a future revision hears nothing earlier across a snapshot`() throws {
        let (cluster, leader, laggard) = try clusterWithLaggard()
        let stream = cluster.send(laggard, .watch, watch("key", from: 65))
        cluster.cutOff = []
        _ = try cluster.value("key", at: laggard)
        try cluster.write(10, through: leader)
        cluster.advance(.seconds(1))
        let events = try laggard.stream(stream, Etcdserverpb.WatchResponse.self).flatMap(\.events).compactMap { $0.kv?.modRevision }
        #expect(events == Array(65...71))
    }

    @Test func `two members that have fallen behind share one export`() throws {
        let cluster = try TestCluster(5, shortLog())
        let leader = cluster.elect()
        let laggards = Array(cluster.followers.prefix(2))
        cluster.cutOff = Set(laggards.map(\.id))
        try cluster.write(60, through: leader)
        cluster.heldSnapshots = []
        cluster.cutOff = []
        let both = cluster.wait { cluster.heldSnapshots?.count == 2 }
        #expect(both)
        cluster.deliverSnapshots()
        for laggard in laggards {
            let value = try cluster.value("key", at: laggard)
            #expect(value == "59")
        }
    }

    @Test func `a snapshot contains the leases and their keys`() throws {
        let cluster = try TestCluster(3, shortLog())
        let leader = cluster.elect()
        let laggard = cluster.followers[0]
        cluster.cutOff = [laggard.id]
        let lease = try cluster.call(leader, .leaseGrant, Etcdserverpb.LeaseGrantRequest.with { $0.ttl = 1000 }, Etcdserverpb.LeaseGrantResponse.self)
        let id = try #require(lease?.id)
        _ = try cluster.call(leader, .put, put("leased", "x", lease: id), Etcdserverpb.PutResponse.self)
        try cluster.write(60, through: leader)
        cluster.cutOff = []
        _ = try cluster.value("key", at: laggard)
        let list = try cluster.call(laggard, .leaseLeases, Etcdserverpb.LeaseLeasesRequest(), Etcdserverpb.LeaseLeasesResponse.self)
        #expect(list?.leases.map(\.id) == [id])
        _ = try cluster.call(laggard, .leaseRevoke, Etcdserverpb.LeaseRevokeRequest.with { $0.id = id }, Etcdserverpb.LeaseRevokeResponse.self)
        let value = try cluster.value("leased", at: laggard)
        #expect(value == nil)
    }

    /// After random crashes the members' data differed.
    @Test(arguments: 0..<4) func `etcd 13766: members that crash at any time hold the same in the end`(seed: Int) throws {
        let cluster = try TestCluster(3, shortLog())
        var random = RandomSource(seed: UInt64(seed))
        for round in 0..<12 {
            let leader = cluster.elect()
            try cluster.write(Int.random(in: 1...25, using: &random), through: leader, key: "key\(round % 3)")
            let victim = cluster.members[Int.random(in: 0..<3, using: &random)]
            cluster.crash(victim)
            if Bool.random(using: &random), let writer = Optional(cluster.elect()) {
                try cluster.write(Int.random(in: 1...40, using: &random), through: writer, key: "down")
            }
            try cluster.restart(victim)
        }
        cluster.elect()
        cluster.advance(.seconds(2))
        let answers = try cluster.members.map { member in
            try cluster.call(
                member, .range,
                Etcdserverpb.RangeRequest.with {
                    $0.key = [0]
                    $0.rangeEnd = [0]
                }, Etcdserverpb.RangeResponse.self)
        }
        #expect(answers.allSatisfy { $0?.kvs == answers[0]?.kvs && $0?.header?.revision == answers[0]?.header?.revision })
        #expect(cluster.members.allSatisfy { $0.fatal == nil })
    }
}
