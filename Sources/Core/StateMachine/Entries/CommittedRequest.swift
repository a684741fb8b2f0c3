import EtcdBase
import EtcdWire
import MVCC

/// A committed request before it is applied: decoded as far as is needed to know which client waits for it.
package struct CommittedRequest {
    package typealias Kind = Etcdserverpb.InternalRaftRequest.Body

    package let id: UInt64
    /// The name of the user who proposed the request, in the entry's data.
    package let user: ByteRange
    /// The revision of the users and roles at which that user's login was accepted.
    package let authRevision: UInt64
    package let kind: Kind
    /// The request's message in the entry's data.
    package let body: ByteRange

    /// Nil if the data is no etcdserverpb.InternalRaftRequest.
    package init?(decoding data: RawSpan) {
        guard let request = try? Etcdserverpb.InternalRaftRequest.View(decoding: data) else { return nil }
        let header = try? Etcdserverpb.RequestHeader.View(decoding: data, request.header)
        id = request.id == 0 ? header?.id ?? 0 : request.id
        user = header?.username ?? ByteRange()
        authRevision = header?.authRevision ?? 0
        kind = request.body
        body = request.bodyBytes
    }

    /// Whether upstream etcd may read the request differently: it is a deletion or a transaction that is not in its canonical encoding
    /// (`RequestEncoding`). `data` is the data of the request's entry.
    @inline(__always)
    package func isAmbiguous(in data: RawSpan) -> Bool {
        guard kind == .txn || kind == .deleteRange else { return false }
        return !RequestEncoding.isCanonical(data.subscripted(body), as: kind == .txn ? .txn : .deleteRange)
    }
}
