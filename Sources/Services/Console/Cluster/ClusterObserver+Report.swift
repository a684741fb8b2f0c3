import CommandLine
import Doctor
import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import EtcdWire
import Gateway
import TextFormats

/// The answer to `GET cluster`. `ClusterHealth` judges the members. A caller that is not admitted gets only what `/metrics` tells anyone.
extension ClusterObserver {
    struct SharedReport {
        let isForAdmitted: Bool
        /// Of its history.
        let extent: [Int64]
        let answer: PlainAnswer
        let until: Instant
    }

    private static let sharedReportsMax = 8

    static var noMember: PlainAnswer {
        Failure.answer(GRPCCode.unavailable, "no member answers: check the endpoints, and whether the members are running")
    }

    /// Zero if there is none, or if it is not known.
    var leader: UInt64 {
        // The serving member knows it before the next poll does, unless it is cut off.
        if let own = settings.member, listed.leader != 0, route(to: own.id)?.isConfirmed != false { return listed.leader }
        let leading = listed.members.isEmpty ? addresses : listed.members.compactMap { route(to: $0.id) }
        // One that is cut off takes itself for the leader a little longer.
        let claims = leading.filter { $0.reading?.leads == true }
        return (claims.first { $0.isConfirmed != false } ?? claims.first)?.reading?.id ?? listed.leader
    }

    /// Before any caller could list them, they are known by their ids alone.
    var knownMembers: [Etcdserverpb.Member] {
        // Those that have not started have no name, and come last.
        func rank(_ member: Etcdserverpb.Member) -> (Int, String, UInt64) { (member.name.isEmpty ? 1 : 0, member.name, member.id) }
        guard listed.members.isEmpty else { return listed.members.ordered { rank($0) < rank($1) } }
        let readings = addresses.compactMap(\.reading)
        let ids = readings.flatMap { [$0.id] + $0.connectedPeers + ($0.metrics?.members(.knownPeers, "Remote") ?? []) }
        return Set(ids).ordered().map { id in
            .with { ($0.id, $0.name, $0.isLearner) = (id, GoText.hex(id), readings.contains { $0.id == id && $0.isLearner }) }
        }
    }

    /// Nil if the report has to be made anew. So a further tab costs next to nothing.
    func sharedReport(since: Int64, for caller: Caller) -> PlainAnswer? {
        guard caller.isDecided, Clock.now < polledAt + Self.pollPauseMin else { return nil }
        if let own = settings.member?.view(), own != listed { return nil }
        let extent = history.extent(since: since)
        return sharedReports.last { $0.isForAdmitted == caller.isAdmitted && $0.extent == extent && Clock.now < $0.until }?.answer
    }

    func share(since: Int64, for caller: Caller) -> PlainAnswer {
        let (extent, answer) = (history.extent(since: since), report(since: since, for: caller))
        guard caller.isDecided else { return answer }
        let made = SharedReport(isForAdmitted: caller.isAdmitted, extent: extent, answer: answer, until: Clock.now + .milliseconds(500))
        sharedReports = sharedReports.suffix(Self.sharedReportsMax - 1) + [made]
        return answer
    }

    private func report(since: Int64, for caller: Caller) -> PlainAnswer {
        var (answers, readings) = (ClusterAnswers(), [UInt64: MemberReading]())
        answers.members = knownMembers
        if !caller.isAdmitted { answers.members.sort { $0.id < $1.id } }
        let leader = leader
        for member in answers.members {
            guard let address = route(to: member.id), let reading = address.reading, caller.isAdmitted || reading.metrics != nil else { continue }
            var status = reading.status
            if caller.isAdmitted, reading.isOfficial, status.errors.isEmpty { status.errors = address.alarms }
            if status.leader != 0, leader != 0 { status.leader = leader }
            if let metrics = reading.metrics { status.standbys = metrics.standbys(among: answers.members.map(\.id)) }
            if reading.metrics?[.shutOut] == 1 { answers.shutOut.insert(member.id) }
            (readings[member.id], answers.statuses[member.id]) = (reading, status)
            answers.reached.insert(member.id)
            if status.leader != 0, address.isConfirmed != false { answers.confirmed.insert(member.id) }
        }
        guard !readings.isEmpty || caller.refusal != nil else { return Self.noMember }
        let connected = Set(readings.values.flatMap(\.connectedPeers))
        for member in answers.members where readings[member.id] == nil {
            let reason = caller.isAdmitted ? silence(of: member) : "no answer"
            answers.failures[member.id] = reason + (connected.contains(member.id) ? "; its peers are connected to it" : "")
        }
        let committed = MemberReading.commitIndex(of: Array(readings.values))
        if !answers.confirmed.isEmpty { answers.committed = committed }
        let health = ClusterHealth(answers)
        return JSONWriter.answer { json in
            json.field("at", count: Int(Clock.wallMilliseconds))
            json.field("needs_login", always: caller.refusal != nil)
            if caller.isAdmitted {
                json.field("cluster_id", always: clusterID)
                // No metric has the term, and that of a member which is cut off may be old.
                let isCutOff: Bool = settings.member != nil && health.hasQuorum && leader != listed.leader
                json.field("term", always: isCutOff ? 0 : listed.term)
            }
            json.field("leader", always: health.hasQuorum ? leader : 0)
            json.field("revision", always: readings.values.compactMap(\.status.header?.revision).max() ?? 0)
            json.field("has_quorum", always: health.hasQuorum)
            json.field("voters", count: health.voters.count)
            json.field("healthy_voters", count: health.voters(.healthy))
            json.field("unknown_voters", count: health.voters(.unknown))
            json.field("quorum", count: health.quorum)
            json.field("may_fail", count: health.mayFail)
            if caller.isAdmitted { json.field("site_notes", list: health.sites().lines) }
            let errors = Set(answers.statuses.values.flatMap(\.errors)).ordered()
            json.list("alarms", errors.compactMap(ClusterHealth.alarm)) { alarm, json in
                json.field("member", always: alarm.member ?? 0)
                json.field("alarm", always: alarm.kind)
            }
            json.list("members", Array(zip(answers.members, health.members))) { both, json in
                write(both.0, both.1, for: caller, &json)
                json.field("is_current", always: answers.confirmed.contains(both.0.id))
                json.field("connected", always: connected.contains(both.0.id))
                Self.write(readings[both.0.id], committed: committed, &json)
            }
            history.write(since: since, &json)
        }
    }

    /// Why the member has not answered at its client URLs.
    func silence(of member: Etcdserverpb.Member) -> String {
        let reasons = urls(of: member).compactMap(address).map { address in
            guard let other = address.reading?.id else { return "no answer from \(address.endpoint) (\(address.failure))" }
            let name = listed.members.first { $0.id == other }?.name
            return "\(name ?? "a member of another cluster") answers at \(address.endpoint)"
        }
        return reasons.isEmpty ? "its address is not known" : reasons.joined(separator: ", ")
    }

    private func write(_ member: Etcdserverpb.Member, _ judged: ClusterHealth.Member, for caller: Caller, _ json: inout JSONWriter) {
        let showsNames = caller.isAdmitted
        json.field("id", always: member.id)
        json.field("name", always: showsNames ? member.name : "")
        json.field("site", string: showsNames ? member.site : "")
        json.list("peer_urls", texts: showsNames ? member.peerURLs : [])
        json.list("client_urls", texts: showsNames ? member.clientURLs : [])
        json.field("role", always: judged.role == .voter ? "follower" : judged.role.rawValue)
        json.field("started", always: judged.isReachable || !member.name.isEmpty || !member.clientURLs.isEmpty)
        json.field("is_self", always: member.id == settings.member?.id)
        json.field("health", always: judged.health.rawValue)
        let ofConsole = member.id == settings.member?.id && !showsNames ? caller.failure.map { [$0.message] } : nil
        json.list("problems", texts: judged.problems + (ofConsole ?? []))
    }

    private static func write(_ reading: MemberReading?, committed: UInt64, _ json: inout JSONWriter) {
        json.list("links", reading?.roundTrips ?? []) { link, json in
            json.field("to", always: link.to)
            json.field("round_trip_seconds", number: link.mean.seconds)
        }
        guard let reading else { return }
        let status = reading.status
        json.field("version", always: status.version)
        json.field("raft_index", always: status.raftIndex)
        json.field("applied_index", always: status.raftAppliedIndex)
        json.field("lag", count: Int(clamping: committed - min(committed, status.raftAppliedIndex)))
        json.field("db_size", always: status.dbSize)
        json.field("db_size_in_use", always: status.dbSizeInUse)
        if status.dbSizeQuota > 0 { json.field("quota", always: status.dbSizeQuota) }
        json.field("is_official", always: reading.isOfficial)
        json.field("process_manager", string: reading.metrics?.processManager?.rawValue ?? "")
        json.field("is_forced", bool: reading.metrics?[.forcedNewCluster] == 1)
        json.field("sync_seconds", number: reading.sync?.seconds)
    }
}
