import EtcdBase
import EtcdWire
import Membership

/// The forms in which our members and upstream members tell their facts. The id, the directory, the origin and the takeover have headers of their own.
extension MemberHistory {
    /// With these the header has about 2 kB. A proxy between the members may allow only 4 kB for all headers.
    private static var removedToldMax: Int { 100 }

    package var report: Sitepb.HistoryReport {
        var report = Sitepb.HistoryReport()
        report.descent = descent
        report.leader = leader?.rawValue ?? 0
        report.voters = voters.map(\.rawValue)
        report.learners = learners.map(\.rawValue)
        report.unstarted = unstarted.map(\.rawValue)
        report.shutOut = shutOut.map(\.rawValue)
        report.view = view.rawValue
        report.blank = isBlank
        report.requiresLogin = requiresLogin
        report.fenced = isFenced
        report.onlyVoter = isOnlyVoter
        report.hasSites = hasSites
        report.newcomer = isNewcomer
        report.forcing = isForcing
        report.revision = revision
        report.lastWriteSeconds = lastWriteSeconds
        report.lastTerm = lastTerm.rawValue
        report.lastIndex = lastIndex.rawValue
        if let removed, removed.count <= Self.removedToldMax {
            report.removed = removed.map(\.rawValue)
            report.listsRemoved = true
        }
        return report
    }

    package mutating func take(_ report: Sitepb.HistoryReport) {
        descent = report.descent ?? Descent()
        leader = report.leader == 0 ? nil : MemberID(report.leader)
        voters = Self.ids(report.voters)
        learners = Self.ids(report.learners)
        unstarted = Self.ids(report.unstarted)
        shutOut = Self.ids(report.shutOut)
        view = View(rawValue: report.view) ?? .unknown
        isBlank = report.blank
        requiresLogin = report.requiresLogin
        isFenced = report.fenced
        isOnlyVoter = report.onlyVoter
        hasSites = report.hasSites
        isNewcomer = report.newcomer
        isForcing = report.forcing
        revision = report.revision
        lastWriteSeconds = report.lastWriteSeconds
        lastTerm = Term(report.lastTerm)
        lastIndex = LogIndex(report.lastIndex)
        removed = report.listsRemoved ? Self.ids(report.removed) : nil
    }

    /// The member list of an upstream member.
    package mutating func take(_ members: [MemberRecord]) {
        list(members)
        view = hasSeenStart(of: id) ? .settled : .unknown
    }

    /// A heartbeat shows, without a question back, that its sender leads and counts the receiver as a member.
    package mutating func takeHeartbeat(to receiver: MemberID) {
        leader = id
        guard voters.isEmpty else { return }
        voters = [id, receiver]
        view = .changing
    }

    static func ids(_ numbers: [UInt64]) -> Set<MemberID> { Set(numbers.map { MemberID($0) }) }
}

extension MemberRecord {
    package init(_ message: Etcdserverpb.Member) {
        self.init(
            id: MemberID(message.id), name: message.name, peerURLs: message.peerURLs, clientURLs: message.clientURLs, isLearner: message.isLearner)
        site = message.site
        neverLeads = message.neverLeads
    }
}
