import Cluster
import EtcdBase
import EtcdWire
import Raft

/// The requests of clients that come before the member has caught up with its cluster, in their order.
struct EarlyRequests {
    /// Until then the member's store may be empty, and lack the users too.
    var hasCaughtUp = false
    var waiting = Queue<(request: WaitingRequest, deadline: Instant)>()
    var bytes = 0
    fileprivate var dropped: Set<ClientStream> = []

    static let bytesMax = 64 << 20
    /// What a request takes besides its message.
    static let overheadBytes = 256

    var nextDeadline: Instant? { waiting.first?.deadline }

    /// The call has ended: its requests must not open it again.
    mutating func drop(_ ticket: UInt64, loop: UInt8) { if !waiting.isEmpty { dropped.insert(ClientStream(loop: loop, ticket: ticket)) } }
}

/// When a member serves no clients, or only some of their requests. It says so at once, so that they can ask another member.
extension Replica {
    /// Whether `mayServe` has to be asked.
    var isRestricted: Bool { !early.hasCaughtUp || isWithoutDatabase || origins.isOutvoted }

    /// False: the request waits, and is admitted again.
    mutating func mayServe(_ request: Request, _ batch: RequestBatch) throws(CallError) -> Bool {
        switch request.method {
        // These say nothing about the data. Whoever keeps the process alive asks whether it reads, and must not end it while it waits.
        case .probeSerializable, .watchClients, .v2Statistics: return true
        default: break
        }
        if isWithoutDatabase { throw .databaseLost }
        if origins.isOutvoted { throw .otherOrigin }
        guard !early.hasCaughtUp, !request.method.isFromPeer else { return true }
        if let refusal = earlyRefusal { throw refusal }
        guard early.bytes < EarlyRequests.bytesMax else { throw .grpc(.requestTooManyRequests) }
        let waiting = WaitingRequest(request, of: batch).alone()
        early.waiting.append((waiting, now + configuration.requestTimeout))
        early.bytes += waiting.block.count + EarlyRequests.overheadBytes
        return false
    }

    /// Most members catch up within moments. Nil as long as that may be expected.
    private var earlyRefusal: CallError? {
        if origins.isOutvoted { return .otherOrigin }
        // A member that applies its own log needs no leader for that.
        guard state.applied >= committedAtStart else { return nil }
        if isLeaderless { return .noLeader }
        return leadership.knownSince.map { now - $0 >= configuration.patience } == true ? .notCaughtUp : nil
    }

    /// Part of every turn. The cluster knows a member's client URLs once that member has proposed them. With that entry it has all earlier ones.
    mutating func admitEarlyRequests(into effects: inout Effects) {
        guard !early.hasCaughtUp else { return }
        let isKnown = leadership.isAnnounced || state.membership[configuration.memberID]?.clientURLs.isEmpty == false
        early.hasCaughtUp = isKnown && state.applied >= committedAtStart && !isWithoutDatabase
        #if PLANTED_BUGS
            if PlantedBug.isActive(.newMemberAnswers) { early.hasCaughtUp = true }
        #endif
        let refusal = earlyRefusal
        while let (waiting, deadline) = early.waiting.first, early.hasCaughtUp || refusal != nil || deadline <= now {
            _ = early.waiting.popFirst()
            early.bytes -= waiting.block.count + EarlyRequests.overheadBytes
            guard !early.dropped.contains(waiting.call) else { continue }
            let responses = effects.responses[Int(waiting.loop)]
            if early.hasCaughtUp {
                admit(waiting.batch(deliveredBytes: responses.deliveredBytes, queuedBytes: responses.queuedBytes), into: &effects)
            } else {
                responses.fail(waiting.request.ticket, waiting.request.method, refusal ?? .notCaughtUp)
            }
        }
        if early.waiting.isEmpty { early.dropped = [] }
    }

    /// Throws if a proposal would only wait for its timeout.
    func checkMayPropose() throws(CallError) {
        if isLeaderless { throw .noLeader }
        if disk.isStalled, disk.hasWaited(for: configuration.patience, now: now) { throw .diskStalled }
    }

    /// The same for a read barrier. A member is not ready as soon as its disk stalls, although it may still serve reads.
    func checkMayRead(_ method: RequestMethod) throws(CallError) {
        if isLeaderless { throw .noLeader }
        if isLeftBehind || method == .probeLinearizable && (disk.isStalled || disk.isDatabaseStalled) { throw .diskStalled }
    }
}
