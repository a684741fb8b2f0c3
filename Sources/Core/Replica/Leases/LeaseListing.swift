import Auth
import EtcdBase
import EtcdWire
import MVCC
import StateMachine

/// Makes the answer to LeaseTimeToLive: sorts the keys, and checks that the user may read them. A lease may have a million, so a reader's thread does that
/// for a long list.
///
/// One thread at a time has it: the replica does not touch it between handing it out and hearing that it has run.
final class LeaseListing: @unchecked Sendable {
    let call: ForwardedLeaseCall
    /// A LeaseTimeToLiveResponse with its keys in any order, from this member or from the leader.
    private let found: Bytes
    private let header: Etcdserverpb.ResponseHeader
    private let readable: Result<KeyIntervals?, CallError>
    /// Nil before `run`, and if `found` is of no use.
    private var outcome: Result<Bytes, CallError>?

    static let shortBytesMax: Int = 16 << 10
    /// Of the field `keys`.
    static let keyTag: UInt8 = 0x2A

    init(_ found: Bytes, for call: ForwardedLeaseCall, stamp: ResponseStamp, _ state: inout ReplicatedState, now: Instant) {
        self.call = call
        self.found = found
        header = state.header(stamp)
        readable = Result { () throws(CallError) in try call.readableKeys(&state, now: now) }
    }

    var isLong: Bool { found.count > Self.shortBytesMax }

    /// On any thread.
    func run() {
        guard outcome == nil, var response = try? Etcdserverpb.LeaseTimeToLiveResponse(decoding: found), response.id == call.lease.rawValue
        else {
            return
        }
        outcome = Result { () throws(CallError) in
            if !response.keys.isEmpty, let readable = try readable.get() {
                for key in response.keys where !readable.contains(key.rawSpan, RawSpan()) { throw .grpc(.permissionDenied) }
            }
            response.keys.sort { $0.compare($1.rawSpan) < 0 }
            response.header = header
            var encoded = ByteBuffer()
            if call.isFromPeer { LeaseInternal.encode(response, into: &encoded) } else { response.encode(into: &encoded) }
            return Bytes(encoded.freeze())
        }
    }

    /// False if the leader's answer cannot be decoded, or is for another lease.
    func answer(_ responses: ResponseBuilder) -> Bool {
        run()
        switch outcome {
        case nil: return false
        case .failure(let error): responses.fail(call.ticket, error)
        case .success(let message):
            let start: Int = responses.bytes.count
            responses.bytes.append(message.span)
            responses.finishMessage(call.ticket, from: start)
        }
        return true
    }
}
