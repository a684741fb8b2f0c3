import EtcdBase

extension ConfState {
    package init(_ wire: Raftpb.ConfState) {
        // Go members write the lists in any order.
        func ids(_ list: [UInt64]) -> [MemberID] { list.ordered().map { MemberID($0) } }
        self.init(
            voters: ids(wire.voters), learners: ids(wire.learners), votersOutgoing: ids(wire.votersOutgoing), learnersNext: ids(wire.learnersNext),
            autoLeave: wire.autoLeave)
    }

    package var wire: Raftpb.ConfState {
        .with {
            ($0.voters, $0.learners, $0.autoLeave) = (voters.map(\.rawValue), learners.map(\.rawValue), autoLeave)
            ($0.votersOutgoing, $0.learnersNext) = (votersOutgoing.map(\.rawValue), learnersNext.map(\.rawValue))
        }
    }
}
