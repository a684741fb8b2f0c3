import EtcdBase
import EtcdWire

/// Questions to all other members for their state. Owned by the replica's thread.
struct MemberSurveys {
    struct Survey {
        fileprivate let number: UInt64
        /// Nil: the member has just started, and another site may have taken over while it was down.
        let call: SiteCall?
        fileprivate let deadline: Instant
        fileprivate var awaited: Set<MemberID>
        var states: [MemberID: Sitepb.MemberState] = [:]
    }

    private var open: [Survey] = []
    private(set) var begun: UInt64 = 0
    /// Peers that did not answer a survey, and until when another need not wait for them.
    var silentUntil: [MemberID: Instant] = [:]
    /// The survey at the start has not ended.
    var awaitsFirst: Bool = false

    var isFull: Bool { open.count >= 16 }
    var nextDeadline: Instant { open.isEmpty ? .distantFuture : open[0].deadline }

    mutating func begin(for call: SiteCall?, own: Sitepb.MemberState, electionTimeout: Interval, now: Instant) -> SiteOutput {
        let peers: [MemberID] = own.listed.filter { $0.id != own.id }.map { MemberID($0.id) }
        // A command makes several surveys in a row. A site that is cut off costs it one timeout.
        let awaited: [MemberID] = peers.filter { silentUntil[$0].map { $0 <= now } ?? true }
        begun += 1
        open.append(Survey(number: begun, call: call, deadline: now + .nanoseconds(electionTimeout.nanoseconds / 2), awaited: Set(awaited)))
        return SiteOutput(questions: peers.map { ($0, begun) })
    }

    /// Nil if the answer is no state of that peer: its address may lead to a member of another cluster by now.
    mutating func answered(_ number: UInt64, by peer: MemberID, _ body: Bytes?) -> Sitepb.MemberState? {
        var theirs: Sitepb.MemberState?
        if let body, let told = try? Sitepb.MemberState(decoding: body.span), told.id == peer.rawValue { theirs = told }
        guard let position = open.firstIndex(where: { $0.number == number }) else { return theirs }
        open[position].awaited.remove(peer)
        open[position].states[peer] = theirs
        return theirs
    }

    mutating func takeFinished(electionTimeout: Interval, now: Instant) -> Survey? {
        guard let position = open.firstIndex(where: { $0.awaited.isEmpty || $0.deadline <= now }) else { return nil }
        let survey: Survey = open.remove(at: position)
        if survey.call == nil { awaitsFirst = false } else { for peer in survey.awaited { silentUntil[peer] = now + electionTimeout } }
        return survey
    }
}
