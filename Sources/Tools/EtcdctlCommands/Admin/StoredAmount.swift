import EtcdClientCore
import EtcdWire
import Offline

/// How much one side has, for the operator who is about to replace one side's data with the other's.
struct StoredAmount: CustomStringConvertible {
    let revision: Int64
    /// Nil if that side does not tell.
    let keys: Int64?

    init(revision: Int64, keys: Int64?) { (self.revision, self.keys) = (revision, keys) }

    init(_ summary: DataSummary) { self.init(revision: summary.revision, keys: Int64(summary.keyCount)) }

    /// Of a stopped member, with all entries of its log. Nil if it has no data that can be read.
    init?(directory: String) {
        guard let summary = try? DataSummary(of: directory, takesUncommitted: true) else { return nil }
        self.init(summary)
    }

    /// Nil if the member waits for data.
    init?(_ state: Sitepb.MemberState) {
        guard !state.lacksData else { return nil }
        self.init(revision: state.revision, keys: state.descent == nil ? nil : state.keys)
    }

    /// Of the member that answers the client.
    static func ask(_ client: BlockingClient) -> (amount: StoredAmount, cluster: UInt64)? {
        let request: Etcdserverpb.RangeRequest = .with { ($0.key, $0.rangeEnd, $0.countOnly, $0.serializable) = ([0], [0], true, true) }
        guard let answer: Etcdserverpb.RangeResponse = try? client.call(.range, request), let header = answer.header else { return nil }
        return (StoredAmount(revision: header.revision, keys: answer.count), header.clusterID)
    }

    var description: String { "revision \(revision)" + (keys.map { " and \($0) \($0 == 1 ? "key" : "keys")" } ?? "") }
}
