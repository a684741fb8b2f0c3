import EtcdBase
import EtcdWire
import Raft

/// What members of ours send each other about sites, by their Raft streams.
package enum SiteNote {
    case greeting(Sitepb.MemberState)
    case order(Sitepb.Order)
}

/// A note travels as the context of a ballot of term 1. No election has that term, so that any other program ignores it.
extension Message {
    init(_ note: SiteNote, from: MemberID, to: MemberID) {
        switch note {
        case .greeting(let state): self.init(.voteResponse, from: from, to: to, term: Term(1), reject: true, context: state.encoded())
        case .order(let order): self.init(.preVoteResponse, from: from, to: to, term: Term(1), reject: true, context: order.encoded())
        }
    }

    package var siteNote: SiteNote? {
        guard term == Term(1) else { return nil }
        if kind == .preVoteResponse, !context.isEmpty { return (try? Sitepb.Order(decoding: context.span)).map(SiteNote.order) }
        return greeting.map(SiteNote.greeting)
    }

    package var greeting: Sitepb.MemberState? {
        kind == .voteResponse && term == Term(1) && !context.isEmpty ? try? Sitepb.MemberState(decoding: context.span) : nil
    }
}
