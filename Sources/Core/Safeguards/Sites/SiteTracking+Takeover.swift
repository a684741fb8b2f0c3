import EtcdBase
import EtcdWire
import Histories
import Membership
import StateMachine

/// A takeover, from the call to its entry: `TakeoverPlan` decides, and `Raft/Node/RaftNode+Takeover.swift` elects.
extension SiteTracking {
    /// Part of every turn. Returns the order for which Raft is to campaign now. An order waits until the committed entries are applied, so it may
    /// be returned in several turns. `ownEntry` is `RaftNode.takeoverIndex`.
    package mutating func dueOrder(term: Term, ownEntry: LogIndex?, hearsLeader: Bool, now: Instant) -> Sitepb.Order? {
        guard order != nil || self.ownEntry != nil else { return nil }
        // An order is for the state that its survey has found, and so has its effect once.
        if let (given, deadline) = order, now >= deadline || given.term != term.rawValue || hearsLeader { order = nil }
        self.ownEntry = ownEntry
        review()
        return phase == .ordered ? order?.order : nil
    }

    /// Raft has begun the campaign for the order that was due.
    package mutating func campaignBegan(ownEntry: LogIndex?) {
        order = nil
        self.ownEntry = ownEntry
        review()
    }

    /// The entry of a takeover was applied.
    package mutating func takeoverApplied() { hasLeapt = true }

    /// The watchers were told of the takeover.
    package mutating func watchersRestarted() { hasLeapt = false }

    package func summary(of site: String) -> String { "The cluster runs at site \(site), with the voters \(membership.voters.labels).\n" }

    /// If the output has no answer, the client waits for one from `answerTakeovers`.
    package mutating func takeOver(
        _ call: SiteCall, _ states: [MemberID: Sitepb.MemberState], unixSeconds: Int64, now: Instant
    ) throws(CallError) -> SiteOutput {
        let message: Sitepb.SiteRequest = call.message
        let silence: Interval = configuration.leaderSilenceMin
        switch TakeoverPlan.judge(message.site, membership, states, silenceMin: silence, isForced: message.force, unixSeconds: unixSeconds) {
        case .refuse(let reason): throw .site(reason, mayPass: false)
        case .wait(let reason): throw .site(reason, mayPass: true)
        case .done:
            guard known.last?.confirmed != false else { throw .site("a takeover is under way", mayPass: true) }
            return SiteOutput(answering: call, .with { ($0.done, $0.text) = (true, summary(of: message.site)) })
        case .begin(let plan):
            guard message.site == configuration.site else {
                throw .site("this member is at site \(configuration.site); ask a member of site \(message.site)", mayPass: false)
            }
            guard !message.dryRun else { return SiteOutput(answering: call, .with { $0.text = plan.text }) }
            var output = SiteOutput()
            output.warnings.append("a takeover by site \(message.site) was asked for. " + plan.text.split(separator: "\n").joined(separator: " "))
            waiting.append((call, now + configuration.patience, lastConfirmed?.revision ?? 0))
            if plan.leader == configuration.memberID {
                order = (plan.order, now + configuration.electionTimeout)
            } else {
                send(.order(plan.order), to: plan.leader, into: &output)
            }
            return output
        }
    }

    /// Part of every turn. Nil if no client waits.
    package mutating func answerTakeovers(hasLeader: Bool, now: Instant) -> SiteOutput? {
        guard !waiting.isEmpty else { return nil }
        var output = SiteOutput()
        for (call, deadline, after) in exchange(&waiting, with: []) {
            if hasLeader, restriction == nil, let done = lastConfirmed, done.revision > after {
                let text: String = summary(of: done.site) + "Revisions go on from \(done.revision).\n"
                output.answers.append((call, .success(.with { ($0.done, $0.text) = (true, text) })))
            } else if deadline <= now {
                output.answers.append((call, .failure(.site("the takeover is not complete", mayPass: true))))
            } else {
                waiting.append((call, deadline, after))
            }
        }
        return output
    }
}
