import EtcdBase
import Peer
import Raft

extension FuzzTarget {
    /// What members send each other: both streams, and the body of a snapshot's transfer.
    static let peer = FuzzTarget(
        name: "peer",
        seeds: { [PeerBytes.messages, PeerBytes.appends, SnapshotBodyCodec.encodeHead(PeerBytes.snapshot).array + [1, 2, 3]] },
        check: { (input) throws(Finding) in
            try checkMessages(input)
            try checkAppends(input)
            try checkSnapshot(input)
        })

    private static func checkMessages(_ input: [UInt8]) throws(Finding) {
        let (whole, inPieces) = (PeerBytes.messages(in: [input]), PeerBytes.messages(in: input.cut(into: 12)))
        try require(whole == inPieces, "the message stream is read differently when its bytes come in other pieces")
        for message in whole.messages { try checkCopy(of: message) }
    }

    private static func checkAppends(_ input: [UInt8]) throws(Finding) {
        let (whole, inPieces) = (PeerBytes.appends(in: [input]), PeerBytes.appends(in: input.cut(into: 12)))
        try require(whole == inPieces, "the append stream is read differently when its bytes come in other pieces")
    }

    private static func checkSnapshot(_ input: [UInt8]) throws(Finding) {
        let (whole, inPieces) = (PeerBytes.snapshot(in: [input]), PeerBytes.snapshot(in: input.cut(into: 12)))
        try require(whole == inPieces, "a snapshot's message is read differently when its bytes come in other pieces")
        if let message = whole?.message { try checkCopy(of: message) }
    }

    private static func checkCopy(of message: Message) throws(Finding) {
        var message = message
        // These two are not sent.
        if message.kind == .voteResponse || message.kind == .preVoteResponse { (message.index, message.logTerm) = (.zero, .zero) }
        let copy = try? RaftpbCodec.decode(RaftpbCodec.encode(message))
        try require(copy == message, "encoded and decoded, \(message) is \(copy.map { "\($0)" } ?? "no message")")
    }
}

/// What a stream had, as far as it could be read.
struct ReadMessages: Equatable {
    var messages: [Message] = []
    var others = 0
    var isRefused = false

    init(_ decoded: DecodedMessages, isRefused: Bool) {
        messages = decoded.messages
        others = decoded.linkHeartbeats << 32 | decoded.refused
        self.isRefused = isRefused
    }
}

enum PeerBytes {
    private static let (one, two) = (MemberID(1), MemberID(2))

    static let snapshot = Message(
        .snapshot, from: two, to: one, term: Term(3),
        snapshot: Snapshot(
            metadata: SnapshotMetadata(index: LogIndex(70_000), term: Term(3), confState: ConfState(voters: [one, two], learners: [MemberID(3)])),
            data: Bytes("{}")))

    private static func entry(_ index: UInt64, _ kind: EntryKind = .normal) -> Entry {
        Entry(term: Term(2), index: LogIndex(index), kind: kind, data: Bytes("entry"))
    }

    /// An election that member 1 wins, and messages of the kinds that come later.
    static var messages: [UInt8] {
        let messages = [
            Message(.heartbeat, from: two, to: one, term: Term(2), commit: LogIndex(3), context: Bytes("read")),
            Message(
                .append, from: two, to: one, term: Term(2), logTerm: Term(2), index: LogIndex(4),
                entries: [entry(5), entry(6, .configurationChange)],
                commit: LogIndex(5)),
            Message(.timeoutNow, from: two, to: one, term: Term(2)), Message(.voteResponse, from: two, to: one, term: Term(3)),
            Message(.appendResponse, from: two, to: one, term: Term(3), index: LogIndex(5), reject: true, rejectHint: LogIndex(2)),
            Message(.appendResponse, from: two, to: one, term: Term(3), index: LogIndex(7)),
            Message(.readIndex, from: two, to: one, entries: [entry(0)]), Message(.proposal, from: two, to: one, entries: [entry(0)]),
            Message(.heartbeatResponse, from: two, to: one, term: Term(3)), Message(.transferLeader, from: two, to: one, term: Term(3)),
            Message(.preVote, from: two, to: one, term: Term(4), logTerm: Term(3), index: LogIndex(9)),
            Message(.vote, from: two, to: one, term: Term(4), logTerm: Term(3), index: LogIndex(9), context: Bytes("CampaignTransfer")),
        ]
        var out = ByteBuffer()
        for message in messages { MessageStreamCodec.encode(message, into: &out) }
        MessageStreamCodec.encodeLinkHeartbeat(into: &out)
        return out.span.array
    }

    static var appends: [UInt8] {
        var encoder = AppendStreamCodec.Encoder()
        var out = ByteBuffer()
        for index in [5, 6, 7] as [UInt64] {
            let message = Message(
                .append, from: two, to: one, term: Term(2), logTerm: Term(2), index: LogIndex(index - 1), entries: [entry(index)],
                commit: LogIndex(index))
            encoder.encode(message, into: &out)
        }
        AppendStreamCodec.encodeLinkHeartbeat(into: &out)
        return out.span.array
    }

    static func messages(in pieces: [[UInt8]]) -> ReadMessages {
        var decoder = MessageStreamCodec.Decoder()
        var decoded = DecodedMessages()
        for piece in pieces {
            do throws(PeerCodecError) { try decoder.receive(piece.rawSpan, into: &decoded) } catch { return ReadMessages(decoded, isRefused: true) }
        }
        return ReadMessages(decoded, isRefused: false)
    }

    static func appends(in pieces: [[UInt8]]) -> ReadMessages {
        var decoder = AppendStreamCodec.Decoder(from: two, to: one)
        var decoded = DecodedMessages()
        for piece in pieces {
            do throws(PeerCodecError) { try decoder.receive(piece.rawSpan, into: &decoded) } catch { return ReadMessages(decoded, isRefused: true) }
        }
        return ReadMessages(decoded, isRefused: false)
    }

    struct ReadSnapshot: Equatable {
        var message: Message
        var databaseBytes = 0
    }

    /// Nil when there is no message, or one that is refused.
    static func snapshot(in pieces: [[UInt8]]) -> ReadSnapshot? {
        var decoder = SnapshotBodyCodec.Decoder()
        var snapshot: ReadSnapshot?
        for piece in pieces {
            var position = 0
            if snapshot == nil {
                do throws(PeerCodecError) {
                    guard let message = try decoder.receive(piece.rawSpan, &position) else { continue }
                    snapshot = ReadSnapshot(message: message)
                } catch { return nil }
            }
            snapshot?.databaseBytes += piece.count - position
        }
        return snapshot
    }
}
