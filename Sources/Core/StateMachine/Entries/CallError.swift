import Auth
import EtcdWire
import Lease
import MVCC

/// Why a call fails, with the code and the text that its client gets.
package enum CallError: Error, Equatable, Sendable {
    case grpc(GRPCError)
    /// The request's bytes cannot be decoded. The text is the Go library's.
    case malformed(WireError)
    /// A name is not UTF-8. Later releases refuse that, and 3.5 stores it.
    case nameIsNoText
    /// The answer is larger than a gRPC message can be; its size.
    case tooLargeToSend(Int)
    /// A transaction exceeds what it may read (`Store+TxnCost`). It was not proposed.
    case transactionTooCostly
    /// A range deletion needs about so much memory, which is not free. It was not proposed.
    case noMemoryForDeletion(bytes: Int, shortage: String)
    /// Another request needs about so much memory, which is not free. `advice`: how to make it smaller.
    case noMemoryForRequest(bytes: Int, advice: String, shortage: String)
    /// The stored data, with what is reserved for deleting it, fills the memory.
    case noMemoryForData(shortage: String)
    /// The request was applied, but the member has no room for its answer.
    case answerTooLarge
    /// Its time ran out before there was a leader. This is Go's own error, which etcd passes on.
    case deadlineExceeded
    /// The token names a login that is not applied here yet. The request waits for it behind a read barrier. A client gets this
    /// error if even then there is no such login.
    case earlyToken
    /// This member has lost its database, and waits for the leader's. Another member can answer.
    case databaseLost
    /// This member has just started or waits for a snapshot, and does not have its cluster's data yet.
    case notCaughtUp
    /// The disk of this member's log does not answer. Nothing was proposed.
    case diskStalled
    /// This member began with other data than its cluster.
    case otherOrigin
    /// Another site has taken over.
    case shutOut
    /// Another history has prevailed in any other way.
    case fenced
    /// A change of users has ended a Watch stream, whose client is to open another. The text is the reason for which a watch was cancelled.
    case watchesRevoked(String)
    /// A call about sites is refused. `mayPass`: it is worth repeating.
    case site(String, mayPass: Bool)
    /// This member's hash differs from a peer's, and no majority has said which is right.
    case dataContested
    /// This member has a root password, and the cluster has yet to enable authentication.
    case authenticationPending
    /// A `TrackedCall` was not run, and never will be. `after`: the index for the next one.
    case notRun(after: UInt64)
    /// The write would exceed the quota of a prefix, and was not proposed. Its code is FailedPrecondition: clients retry ResourceExhausted, or take
    /// it for the space alarm, with which the outcome of a write is unknown.
    case quotaExceeded(String)
    /// A field of a request to one of our own calls is out of its range, or a put sets a quota that could not hold.
    case invalid(String)
    /// The call exists, and not with these options.
    case unsupported(String)
    /// etcd has no fixed text for this failure.
    case other(String)

    package static let timeout = CallError.grpc(.timeout)
    package static let requestTooLarge = CallError.grpc(.requestTooLarge)
    package static let noSpace = CallError.grpc(.noSpace)
    package static let corrupt = CallError.grpc(.corrupt)
    package static let noLeader = CallError.grpc(.noLeader)
    package static let notLeader = CallError.grpc(.notLeader)
    package static let badLeaderTransferee = CallError.grpc(.badLeaderTransferee)

    package init(_ error: StoreError) {
        if let status = error.status {
            self = .grpc(status)
        } else if case .malformed(let error) = error {
            self = .malformed(error)
        } else {
            self = .other(error.description)
        }
    }

    package init(_ error: LeaseError) {
        switch error {
        case .notFound: self = .grpc(.leaseNotFound)
        case .alreadyExists: self = .grpc(.leaseExist)
        case .ttlTooLarge: self = .grpc(.leaseTTLTooLarge)
        case .notPrimary: self = .noLeader
        case .damagedRow: self = .other(error.message)
        }
    }

    package init(_ error: AuthError) {
        switch error {
        case .refused(let status): self = .grpc(status)
        case .noPasswordUser: self = .other("auth: authentication failed, password was given for no password user")
        }
    }

    /// The gRPC status code.
    package var code: Int {
        switch self {
        case .grpc(let error): error.code
        case .malformed, .nameIsNoText: 13
        case .tooLargeToSend, .transactionTooCostly, .noMemoryForDeletion, .noMemoryForRequest, .noMemoryForData, .answerTooLarge: 8
        case .deadlineExceeded: 4
        case .databaseLost, .notCaughtUp, .diskStalled, .otherOrigin, .dataContested, .authenticationPending, .shutOut, .fenced, .watchesRevoked:
            GRPCError.stopped.code
        case .site(_, let mayPass): mayPass ? 10 : 9
        case .notRun: TrackedCall.refusalCode
        case .quotaExceeded: 9
        case .invalid: 3
        case .unsupported: 12
        case .earlyToken: GRPCError.invalidAuthToken.code
        case .other: 2
        }
    }

    package var text: String {
        switch self {
        case .grpc(let error): error.text
        case .malformed(.truncated), .malformed(.lengthPastEnd): "grpc: error unmarshalling request: unexpected EOF"
        case .malformed(let error): "grpc: error unmarshalling request: \(error)"
        case .nameIsNoText: "grpc: error unmarshalling request: string field contains invalid UTF-8"
        case .tooLargeToSend(let size): "grpc: trying to send message larger than max (\(size) vs. \(Int32.max))"
        case .transactionTooCostly: "etcdserver: the transaction reads too much; nothing was changed"
        case .noMemoryForDeletion(let bytes, let shortage):
            "etcdserver: no memory for this deletion, which needs about \(1 + bytes >> 20) MiB; "
                + "nothing was changed: delete fewer keys at once; \(shortage)"
        case .noMemoryForRequest(let bytes, let advice, let shortage):
            "etcdserver: no memory for this request, which needs about \(1 + bytes >> 20) MiB: \(advice); \(shortage)"
        case .noMemoryForData(let shortage):
            "etcdserver: no memory for more keys or leases; \(shortage). To make room, delete 1,000 keys at a time or revoke leases, and compact"
        case .answerTooLarge: "etcdserver: the changes were made, but the answer is too large"
        case .deadlineExceeded: "context deadline exceeded"
        case .databaseLost: Etcdserverpb.StatusResponse.databaseLost
        case .notCaughtUp: Etcdserverpb.StatusResponse.notCaughtUp
        case .diskStalled: Etcdserverpb.StatusResponse.diskStalled
        case .otherOrigin: Etcdserverpb.StatusResponse.otherOrigin
        case .shutOut: Etcdserverpb.StatusResponse.shutOut
        case .fenced: Etcdserverpb.StatusResponse.fenced
        case .dataContested: Etcdserverpb.StatusResponse.dataContested
        case .authenticationPending: "etcdserver: this member has a root password and waits until authentication is enabled; try again"
        case .earlyToken: GRPCError.invalidAuthToken.text
        case .notRun(let index): TrackedCall.refusalText(after: index)
        case .watchesRevoked(let reason): Etcdserverpb.WatchResponse.endOfStream(revokedFor: reason)
        case .quotaExceeded(let text): "etcdserver: prefix quota exceeded: \(text)"
        case .invalid(let text), .unsupported(let text), .other(let text), .site(let text, _): text
        }
    }
}

package func decoded<M: WireMessage>(_ type: M.Type, _ span: RawSpan) throws(CallError) -> M {
    do throws(WireError) { return try M(decoding: span) } catch { throw .malformed(error) }
}
