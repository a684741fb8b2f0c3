import Cluster
import EtcdBase
import EtcdWire
import MVCC
import Raft
import StateMachine

/// A takeover, from the call to its entry: `TakeoverPlan` decides, and `Raft/Node/RaftNode+Takeover.swift` elects.
extension SiteTracking {
    /// Part of every turn. An order waits until the committed entries are applied.
    mutating func carryOutOrder(with raft: inout RaftNode, hearsLeader: Bool, now: Instant) {
        // An order is for the state that its survey has found, and so has its effect once.
        if let (given, deadline) = order, now >= deadline || given.term != raft.term.rawValue || hearsLeader { order = nil }
        ownEntry = raft.takeoverIndex
        review()
        guard phase == .ordered, let given = order?.order, let takeover = given.takeover else { return }
        raft.learnCommit(of: LogPosition(index: LogIndex(given.commitIndex), term: Term(given.commitTerm)))
        let entry: Bytes = ConfigurationChange(takeover: takeover.encoded()).encodedV1()
        guard raft.takeOver(with: takeover.voters.map { MemberID($0) }, in: Term(given.newTerm), entry: entry) else { return }
        (order, ownEntry) = (nil, raft.takeoverIndex)
        review()
    }

    func summary(of site: String) -> String { "The cluster runs at site \(site), with the voters \(membership.voters.labels).\n" }

    /// Nil: the client waits.
    mutating func takeOver(
        _ message: Sitepb.SiteRequest, _ states: [MemberID: Sitepb.MemberState], for client: WaitingClient, unixSeconds: Int64, now: Instant,
        into effects: inout Effects
    ) throws(CallError) -> Sitepb.SiteResponse? {
        let silence: Interval = configuration.leaderSilenceMin
        switch TakeoverPlan.judge(message.site, membership, states, silenceMin: silence, isForced: message.force, unixSeconds: unixSeconds) {
        case .refuse(let reason): throw .site(reason, mayPass: false)
        case .wait(let reason): throw .site(reason, mayPass: true)
        case .done:
            guard known.last?.confirmed != false else { throw .site("a takeover is under way", mayPass: true) }
            return Sitepb.SiteResponse.with { ($0.done, $0.text) = (true, summary(of: message.site)) }
        case .begin(let plan):
            guard message.site == configuration.site else {
                throw .site("this member is at site \(configuration.site); ask a member of site \(message.site)", mayPass: false)
            }
            guard !message.dryRun else { return Sitepb.SiteResponse.with { $0.text = plan.text } }
            effects.warnings.append("a takeover by site \(message.site) was asked for. " + plan.text.split(separator: "\n").joined(separator: " "))
            var waiter: WaitingClient = client
            waiter.deadline = now + configuration.patience
            waiting.append((waiter, known.last(where: \.confirmed)?.revision ?? 0))
            if plan.leader == configuration.memberID {
                order = (plan.order, now + configuration.electionTimeout)
            } else {
                send(.order(plan.order), to: plan.leader, into: &effects)
            }
            return nil
        }
    }

    mutating func answerTakeovers(hasLeader: Bool, _ header: Etcdserverpb.ResponseHeader, now: Instant, _ responses: [ResponseBuilder]) {
        for (client, after) in exchange(&waiting, with: []) {
            if hasLeader, status == nil, let done = known.last(where: \.confirmed), done.revision > after {
                let text: String = summary(of: done.site) + "Revisions go on from \(done.revision).\n"
                responses[Int(client.loop)].answer(client.ticket, Sitepb.SiteResponse.with { ($0.header, $0.done, $0.text) = (header, true, text) })
            } else if client.deadline <= now {
                responses[Int(client.loop)].fail(client.ticket, .site("the takeover is not complete", mayPass: true))
            } else {
                waiting.append((client, after))
            }
        }
    }
}
