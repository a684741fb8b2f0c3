import EtcdBase
import EtcdHTTP
import EtcdSystem
import EtcdWire
import Replica
import Service

/// The pages under `/debug`.
package struct DebugPages {
    private let replica: any ReplicaAccess
    private let memberID: MemberID
    private let counters: () -> ReplicaCounters
    private let events: () -> [TimelineEvent]

    /// `counters` and `events` return the latest ones.
    package init(_ replica: any ReplicaAccess, memberID: MemberID, counters: @escaping () -> ReplicaCounters, events: @escaping () -> [TimelineEvent])
    {
        self.replica = replica
        self.memberID = memberID
        self.counters = counters
        self.events = events
    }

    package var routes: [HTTPRoute] {
        [HTTPRoute("/debug/vars") { variables($1) }, HTTPRoute("/debug/watches", watchClients), HTTPRoute("/debug/timeline", timeline)]
    }

    /// What etcd shows there, as far as it is not about the Go runtime. The command line is left out: this page needs no login.
    private func variables(_ reply: PageReply) {
        let (status, counters) = (replica.status, counters())
        var json = JSONWriter(.go)
        json.open()
        json.field("file_descriptor_limit", always: Int64(DescriptorLimit.current))
        json.name("raft.status")
        json.open()
        json.field("id", always: memberID.hex)
        json.field("term", always: Int64(clamping: status.term.rawValue))
        json.field("commit", always: Int64(clamping: counters.committedIndex))
        json.field("lead", always: status.leader.hex)
        json.field("raftState", always: status.isLeader ? "StateLeader" : status.leader == .zero ? "StateCandidate" : "StateFollower")
        json.field("applied", always: Int64(clamping: counters.appliedIndex))
        json.close()
        json.close()
        reply.send(200, "application/json; charset=utf-8", json.take())
    }

    /// It refuses nobody, because a login needs a quorum, and the timeline is needed most without one. Only root gets the details,
    /// and not through a proxy, which may confine its clients to a namespace.
    private func timeline(_ request: HTTPRequest, _ reply: PageReply) {
        let isForwarded: Bool = request.header("x-forwarded-for") != nil
        replica.ask(ReplicaQuestion(.probeRoot, token: request.token), for: reply) { answer in
            let isPartial: Bool = if case .message = answer { isForwarded } else { true }
            reply.send(200, "application/json", Bytes(MemberTimeline(member: memberID.rawValue, isPartial: isPartial, events: events()).json))
        }
    }

    /// Who has watches open. With users and roles, only for those who may also list the users.
    private func watchClients(_ request: HTTPRequest, _ reply: PageReply) {
        replica.ask(ReplicaQuestion(.watchClients, token: request.token), for: reply) { answer in
            switch answer {
            case .message(let body): reply.send(200, "application/json", body)
            case .failure(_, let text): reply.sendText(403, text + "\n")
            }
        }
    }
}
