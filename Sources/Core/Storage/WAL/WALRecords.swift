import EtcdBase

extension Entry {
    /// raftpb.Entry as etcd writes it; nil for anything else. With its type byte damaged, a hard state (term, vote, commit) would
    /// look like an entry without data of kind 1 or 2 (kind, term, index). An entry of kind 1 always has data. An entry of kind 2
    /// without data (it leaves a joint configuration) is recognised by its term: in a hard state, a member's id would be there.
    package init?(decoding bytes: Bytes) {
        let span = bytes.span
        var kind: UInt64 = 0
        var term: UInt64 = 0
        var index: UInt64 = 0
        var data = ByteRange()
        var position = 0
        var previous = 0
        while position < span.byteCount {
            guard let field = ProtobufField.next(in: span, at: &position), field.number > previous else { return nil }
            previous = field.number
            switch (field.number, field.wire) {
            case (1, .varint): kind = field.value
            case (2, .varint): term = field.value
            case (3, .varint): index = field.value
            case (4, .bytes): data = field.range
            default: return nil
            }
        }
        guard term > 0, index > 0, kind <= 2, let entryKind = EntryKind(rawValue: UInt8(kind)) else { return nil }
        if data.isEmpty, entryKind == .configurationChange || entryKind == .configurationChangeV2 && term >> 32 != 0 { return nil }
        self.init(
            term: Term(term), index: LogIndex(index), kind: entryKind,
            data: data.isEmpty ? Bytes() : bytes.slice(Int(data.offset), count: data.count))
    }
}

extension HardState {
    /// An empty state is never written.
    package var isEmpty: Bool { self == HardState() }

    /// The state to write before a snapshot's record, which counts only if the state calls its index committed. The term and the vote
    /// remain the last saved ones, and the commit index refers to no entry that is not in the log.
    package func confirming(_ snapshot: LogIndex) -> HardState {
        HardState(term: term, vote: vote, commit: Swift.max(commit, snapshot))
    }

    /// raftpb.HardState; nil for anything else. A state is written only when there is a term.
    package init?(decoding span: RawSpan) {
        guard let (term, vote, commit) = ProtobufField.scalars(in: span, fields: 3), term > 0 else { return nil }
        self.init(term: Term(term), vote: MemberID(vote), commit: LogIndex(commit))
    }
}
