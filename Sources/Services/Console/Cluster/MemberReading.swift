import Doctor
import EtcdBase
import EtcdSystem
import EtcdWire

/// What one member has said about itself.
struct MemberReading {
    /// The mean of a histogram's newest observations.
    struct Mean {
        let sum: Double
        let count: Double
        let seconds: Double

        init?(sum: Double?, count: Double?, after earlier: Mean?) {
            guard let sum, let count, count > 0 else { return nil }
            (self.sum, self.count) = (sum, count)
            if let earlier, count >= earlier.count, sum >= earlier.sum {
                seconds = count == earlier.count ? earlier.seconds : (sum - earlier.sum) / (count - earlier.count)
            } else {
                seconds = sum / count
            }
        }
    }

    let id: UInt64
    let at = Clock.now
    private(set) var status: Etcdserverpb.StatusResponse
    /// Nil: the status is the answer to a call, which needed a login.
    private(set) var metrics: ScrapedMetrics?
    private(set) var isLearner: Bool
    private(set) var sync: Mean?
    /// To the members that it is connected to.
    private(set) var roundTrips: [(to: UInt64, mean: Mean)] = []
    private(set) var connectedPeers: [UInt64] = []

    init(_ status: Etcdserverpb.StatusResponse) {
        id = status.header?.memberID ?? 0
        self.status = status
        isLearner = status.isLearner
    }

    /// Nil if it is no member's page.
    init?(page: [UInt8], after earlier: MemberReading?) {
        let metrics = ScrapedMetrics(page: page)
        guard let id = metrics.memberID else { return nil }
        let earlier = earlier?.id == id ? earlier : nil
        self.id = id
        self.metrics = metrics
        status = metrics.status(of: id)
        isLearner = metrics[.isLearner] == 1
        status.dbSizeQuota = Int64(metrics[.quota] ?? 0)
        status.errors = metrics.alarms.map { "memberID:\($0.member) alarm:\($0.kind)" }
        if metrics[.diskStalled] == 1 { status.errors.append("its disk does not answer") }
        if metrics[.diskNearlyFull] == 1 { status.errors.append("its disk is nearly full") }
        if metrics[.splitBrain] == 1 { status.errors.append(Etcdserverpb.StatusResponse.splitBrain + "a peer serves another history") }
        sync = Mean(sum: metrics[.syncSeconds], count: metrics[.syncs], after: earlier?.sync)
        connectedPeers = metrics.members(.activePeers, "Remote")
        roundTrips = connectedPeers.compactMap { peer in
            let before = earlier?.roundTrips.first { $0.to == peer }?.mean
            return Mean(sum: metrics[.roundTripSeconds, "To", peer], count: metrics[.roundTrips, "To", peer], after: before).map { (peer, $0) }
        }
    }

    var leads: Bool { status.leader == id }

    /// From which lags are counted. Readings are of different moments, so the leader would seem to be behind a follower that was read after it.
    static func commitIndex(of readings: [MemberReading]) -> UInt64 {
        readings.filter(\.leads).map(\.status.raftIndex).max() ?? readings.map(\.status.raftIndex).max() ?? 0
    }

    /// It is known to be a member of the official etcd, which has no audit log.
    var isOfficial: Bool { metrics?.isOurs == false }

    /// Changes with the member list, the leader, and the users and roles.
    var outline: [UInt64] {
        let authRevision = UInt64(max(0, metrics?[.authRevision] ?? 0))
        return [id, status.leader, isLearner ? 1 : 0, authRevision] + (metrics?.members(.knownPeers, "Remote") ?? []) + connectedPeers
    }
}
