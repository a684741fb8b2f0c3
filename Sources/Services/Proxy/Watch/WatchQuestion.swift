import EtcdBase
import EtcdWire

/// One request to a member on behalf of all watchers that were asked for meanwhile.
///
/// It is a transaction that only reads, and whose ranges are in the branch that is not taken. So it costs the member no search for keys, but the
/// member checks the permission for each range, and its answer has the revision that the cluster had reached when the question was asked.
struct WatchQuestion {
    let number: UInt64
    let askedAt: Instant
    /// What the cluster had reached then.
    let revision: Int64
    let parts: [(group: WatchGroup, watchers: [SharedWatcher])]

    var request: Etcdserverpb.TxnRequest {
        .with {
            $0.failure = parts.map { part in .with { $0.request = .requestRange(part.group.key.permissionCheck) } }
        }
    }
}
