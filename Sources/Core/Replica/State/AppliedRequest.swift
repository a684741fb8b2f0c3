import EtcdBase
import EtcdWire

/// A committed request before it is applied: decoded as far as is needed to know which client waits for it.
struct CommittedRequest {
    typealias Kind = Etcdserverpb.InternalRaftRequest.Body

    var id: UInt64
    /// The user who proposed the request, with ranges in the entry's data.
    var caller: Caller
    var kind: Kind
    /// The request's message in the entry's data.
    var body: ByteRange

    /// Nil if the data is no etcdserverpb.InternalRaftRequest.
    init?(decoding data: RawSpan) {
        do throws(WireError) {
            let request = try Etcdserverpb.InternalRaftRequest.View(decoding: data)
            (id, kind, body) = (request.id, request.body, request.bodyBytes)
            let header = try? Etcdserverpb.RequestHeader.View(decoding: data, request.header)
            caller = Caller(user: header?.username ?? ByteRange(), authRevision: header?.authRevision ?? 0)
            if id == 0 { id = header?.id ?? 0 }
        } catch {
            return nil
        }
    }
}

/// What came of a committed request.
struct AppliedRequest {
    enum Result {
        /// The answer was written.
        case answered
        /// As `answered`, but the client wants to wait until the rows up to this revision have left the database.
        case answeredAfterCompaction(Int64)
        /// There is no answer, and usually no effect: a write that exceeds the quota has its effect and fails.
        case failed(CallError)
    }

    /// What the rest of the replica has to react to.
    struct Notices: OptionSet {
        let rawValue: UInt8

        /// The write was the first to exceed the quota: this member has to raise the alarm.
        static let exceededQuota = Notices(rawValue: 1)
        /// An alarm was raised or ended.
        static let alarmChanged = Notices(rawValue: 2)
        /// The cluster knows this member's name and client URLs.
        static let announced = Notices(rawValue: 4)
        static let clusterVersionSet = Notices(rawValue: 8)
        /// Another member has named a site for the first time. It may have run an earlier release, which did not store this member's.
        static let siteLearnt: Notices = Notices(rawValue: 16)
        /// A transaction has failed in a way that upstream etcd may not repeat when it replays the entry.
        static let unsafeToReplay: Notices = Notices(rawValue: 32)
    }

    var result: Result
    var notices: Notices
}
