import EtcdBase
import EtcdWire

extension ConfigurationChange {
    /// Decodes an entry's data (raftpb.ConfChange or ConfChangeV2, by `kind`). Unknown fields are skipped. An unknown step or
    /// transition is an error, because ignoring it would let members disagree about the voters.
    package init(decoding data: Bytes, kind: EntryKind) throws(RaftError) {
        switch kind {
        case .normal: throw .malformedConfigurationChange("a normal entry holds no membership change")
        case .configurationChange:
            let change: Raftpb.ConfChange = try Self.decode(data)
            self.init(id: change.id, [try Single(change.type, change.nodeID)], context: Bytes(change.context ?? []))
        case .configurationChangeV2:
            let change: Raftpb.ConfChangeV2 = try Self.decode(data)
            guard let transition = UInt8(exactly: change.transition.rawValue).flatMap(Transition.init) else {
                throw .malformedConfigurationChange("unknown transition \(change.transition.rawValue)")
            }
            let steps: [Single] = try change.changes.map { step throws(RaftError) in try Single(step.type, step.nodeID) }
            self.init(transition: transition, steps, context: Bytes(change.context ?? []))
        }
    }

    private static func decode<Change: WireMessage>(_ data: Bytes) throws(RaftError) -> Change {
        do throws(WireError) { return try Change(decoding: data) } catch { throw .malformedConfigurationChange("\(error)") }
    }

    /// As raftpb.ConfChange, all scalar fields written (formats.md, "Protobuf dialect"). Requires a single step.
    package func encodedV1() -> Bytes {
        precondition(changes.count == 1 && transition == .automatic)
        return Raftpb.ConfChange.with {
            ($0.id, $0.type, $0.nodeID, $0.context) = (id, changes[0].type, changes[0].member.rawValue, context.isEmpty ? nil : context.array)
        }.encoded()
    }

    /// As raftpb.ConfChangeV2.
    package func encodedV2() -> Bytes {
        Raftpb.ConfChangeV2.with {
            ($0.transition.rawValue, $0.context) = (Int32(transition.rawValue), context.isEmpty ? nil : context.array)
            $0.changes = changes.map { step in .with { ($0.type, $0.nodeID) = (step.type, step.member.rawValue) } }
        }.encoded()
    }
}

extension ConfigurationChange.Single {
    fileprivate init(_ type: Raftpb.ConfChangeType, _ member: UInt64) throws(RaftError) {
        guard let kind = UInt8(exactly: type.rawValue).flatMap(ConfigurationChange.Kind.init) else {
            throw .malformedConfigurationChange("unknown step \(type.rawValue)")
        }
        self.init(kind, MemberID(member))
    }

    fileprivate var type: Raftpb.ConfChangeType { Raftpb.ConfChangeType(rawValue: Int32(kind.rawValue)) }
}
