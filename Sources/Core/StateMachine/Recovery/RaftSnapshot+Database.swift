import EtcdBase
import Membership
import Storage
import StoreV2

extension RaftSnapshot {
    /// What stands in for a `.snap` file at a database's position: its members, and its v2 store without the keys.
    package init(at index: LogIndex, term: Term, describing backend: borrowing Backend) throws {
        let membership = try Membership(clusterID: .zero, from: backend)
        var v2 = try V2Store(from: backend)
        if !v2.isStored { v2.describe(membership) }
        var text = ByteBuffer()
        v2.writeSnapshot(withKeys: false, into: &text)
        let configuration = ConfState(
            voters: membership.sorted.filter { !$0.isLearner }.map(\.id), learners: membership.sorted.filter(\.isLearner).map(\.id))
        self.init(index: index, term: term, configuration: configuration, data: Bytes(text.freeze()))
    }
}
