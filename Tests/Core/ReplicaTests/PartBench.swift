import EtcdBase
import EtcdWire
import MVCC
import Raft
import StateMachine
import Storage

@testable import Replica

/// What one part of a replica needs in order to be tested without the others: a state, a time, and a client loop to answer.
final class PartBench {
    let configuration = ReplicaConfiguration()
    let stamp = ResponseStamp(clusterID: ClusterID(1), memberID: MemberID(1), raftTerm: Term(2))
    let responses = ResponseBuilder()
    var now = Instant(nanoseconds: 1_000_000_000)
    var state: ReplicatedState

    init() throws {
        let backend = try Backend(.memory(MemoryDisk()))
        state = try ReplicatedState(ReplicatedState.Configuration(), consuming: backend, after: nil, hashSeed: 1, now: Instant(nanoseconds: 0))
    }

    static func put(_ key: String, _ value: String = "v") -> Etcdserverpb.PutRequest {
        .with { ($0.key, $0.value) = (Array(key.utf8), Array(value.utf8)) }
    }

    /// Writes a key, as an applied entry does.
    func write(_ key: String, _ value: String = "v") throws {
        let message = Self.put(key, value).encoded()
        var changes = ChangeSet()
        var answer = ByteBuffer()
        try state.store.put(
            .init(decoding: message.span), in: message.span, stamp: nil, leaseExists: { _ in false }, changes: &changes, into: &answer)
    }

    func batch(_ method: RequestMethod, _ message: some WireMessage, ticket: UInt64 = 1) -> RequestBatch {
        let bytes = message.encoded()
        let request = Request(ticket: ticket, method: method, range: ByteRange(offset: Int(bytes.offset), count: bytes.count))
        return RequestBatch(loop: 0, block: bytes.block, requests: [request])
    }

    func request(_ method: RequestMethod, _ message: some WireMessage) -> WaitingRequest {
        let batch = batch(method, message)
        return WaitingRequest(batch.requests[0], of: batch)
    }

    /// What was answered since the last call.
    func takeAnswers() -> [SingleMember.Answer] {
        responses.take().flatMap { batch in
            batch.responses.flatMap { response in
                batch.split(response).map { SingleMember.Answer(ticket: response.ticket, kind: $0.kind, code: Int(response.code), bytes: $0.bytes) }
            }
        }
    }
}
