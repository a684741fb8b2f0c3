import Cluster
import EtcdBase
import EtcdWire
import MVCC
import Raft

/// A takeover, from the call to its entry: `TakeoverPlan` decides, and `Raft/Node/RaftNode+Takeover.swift` elects.
extension Replica {
    mutating func takeOver(
        _ message: Sitepb.SiteRequest, _ states: [MemberID: Sitepb.MemberState], for client: WaitingClient, into effects: inout Effects
    ) throws(CallError) {
        let verdict: TakeoverPlan.Verdict = TakeoverPlan.judge(
            message.site, state.membership, states, silenceMin: leaderSilenceMin, isForced: message.force, unixSeconds: monitors.unixSeconds(now))
        switch verdict {
        case .refuse(let reason): throw .site(reason, mayPass: false)
        case .wait(let reason): throw .site(reason, mayPass: true)
        case .done:
            guard sites.known.last?.confirmed != false else { throw .site("a takeover is under way", mayPass: true) }
            answer(client, .with { ($0.done, $0.text) = (true, summary(of: message.site)) }, into: &effects)
        case .begin(let plan):
            guard message.site == configuration.site else {
                throw .site("this member is at site \(configuration.site); ask a member of site \(message.site)", mayPass: false)
            }
            guard !message.dryRun else { return answer(client, .with { $0.text = plan.text }, into: &effects) }
            effects.warnings.append("a takeover by site \(message.site) was asked for. " + plan.text.split(separator: "\n").joined(separator: " "))
            var waiter: WaitingClient = client
            waiter.deadline = now + configuration.patience
            sites.waiting.append((waiter, sites.known.last(where: \.confirmed)?.revision ?? 0))
            guard plan.leader == configuration.memberID else { return send(.order(plan.order), to: plan.leader, into: &effects) }
            sites.order = (plan.order, now + configuration.electionTimeout)
        }
    }

    /// Part of every turn.
    mutating func continueTakeover(into effects: inout Effects) {
        if let (order, deadline) = sites.order, deadline <= now || carryOut(order) { sites.order = nil }
        let done: Sitepb.Takeover? = raft.leader == .zero || sites.isRestricted ? nil : sites.known.last(where: \.confirmed)
        for (client, after) in exchange(&sites.waiting, with: []) {
            if let done, done.revision > after {
                let text: String = summary(of: done.site) + "Revisions go on from \(done.revision).\n"
                answer(client, .with { ($0.done, $0.text) = (true, text) }, into: &effects)
            } else if client.deadline <= now {
                effects.responses[Int(client.loop)].fail(client.ticket, .site("the takeover is not complete", mayPass: true))
            } else {
                sites.waiting.append((client, after))
            }
        }
    }

    /// False: it has to wait until committed entries are applied.
    private mutating func carryOut(_ order: Sitepb.Order) -> Bool {
        // An order is for the state that its survey has found, and so has its effect once.
        guard let takeover = order.takeover, order.term == raft.term.rawValue, !hearsLeader else { return true }
        raft.learnCommit(of: LogPosition(index: LogIndex(order.commitIndex), term: Term(order.commitTerm)))
        let entry: Bytes = ConfigurationChange(takeover: takeover.encoded()).encodedV1()
        return raft.takeOver(with: takeover.voters.map { MemberID($0) }, in: Term(order.newTerm), entry: entry)
    }

    mutating func apply(_ takeover: Sitepb.Takeover, _ entry: Entry, into effects: inout Effects) {
        _ = raft.applyTakeover(voters: takeover.voters.map { MemberID($0) }, at: entry.index)
        guard state.apply(takeover, entry) else { return }
        state.storeConfiguration(raft.confState)
        sites.hasLeapt = true
        refreshSites()
    }
}
