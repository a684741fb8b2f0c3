import DataFiles
import EtcdBase
import EtcdNetwork
import EtcdSystem
import EtcdWire
import Histories
import Joining
import MemberFlags
import MemberPages
import Membership
import Peer
import Raft
import Replica

/// What other threads have for the peers.
enum PeerWork: Sendable {
    case messages([Message])
    case snapshot(SendSnapshotEffect)
    case calls([PeerCall])
    case peers(PeerList)
    /// The addresses at which to dial members instead of their stored ones.
    case moves([MemberID: String])
    case page(UInt64, PeerAnswer)
    case stop
}

/// The peer thread: carries messages, databases and questions between the transport and the replica, in batches, one of each
/// kind per turn of its loop.
///
/// It decides nothing about what they say. Made on the starting thread, then confined to its own.
final class PeerThread: PeerTransportDelegate, TurnHandler {
    let work: Mailbox<PeerWork>
    /// Answers of the replica to requests of peers.
    let answers: Mailbox<ResponseBatch>
    private let loop: EventLoop
    private(set) var transport: PeerTransport!
    private let replica: ReplicaInbox
    private let keeper: AlarmKeeper
    private let shared: SharedStatus
    private let index: UInt8
    private let logger: Logger
    private let directories: KnownDirectories
    private let directory: DataDirectory
    /// Of the other members, for as long as this one has none. It takes its data from the leader, and the origin with it.
    private var origins: [MemberID: Origin] = [:]
    /// As of the last turn of the loop's own thread.
    private var isReceivingDatabase = false
    let databaseCheck: DatabaseCheck
    var agent: MachineAgent?

    private var listed: PeerList?
    private var moves: [MemberID: String] = [:]

    private var arrived: [Message] = []
    private var posted: [Message] = []
    private var bytes = ByteBuffer()
    private var requests: [Request] = []
    private var drainedWork: [PeerWork] = []
    private var drainedAnswers: [ResponseBatch] = []
    private var deliveredBytes = 0
    /// What this thread has taken of the `EntryCredit`.
    private var entryBytes: Int = 0
    private var hasNamedSpare = false
    private let timeline: Timeline
    /// Those that were active, and are not now.
    private var lostPeers: Set<MemberID> = []

    /// `index`: which of the replica's loops this one is.
    init(
        index: UInt8, loop: EventLoop, identity: PeerIdentity, limits: PeerLimits, dialer: Dialer, directory: DataDirectory,
        databaseCheck: @escaping DatabaseCheck, replica: ReplicaInbox, shared: SharedStatus, logger: Logger, metrics: MetricsRegistry,
        timeline: Timeline
    ) {
        self.timeline = timeline
        self.index = index
        self.loop = loop
        self.replica = replica
        keeper = AlarmKeeper(loop, replica)
        self.shared = shared
        self.logger = logger
        self.databaseCheck = databaseCheck
        directories = KnownDirectories(directory.member, logger: logger)
        self.directory = directory
        work = Mailbox(waker: loop.waker)
        answers = Mailbox(waker: loop.waker)
        transport = PeerTransport(
            loop: loop, identity: identity, limits: limits, dialer: dialer, snapshotDirectory: directory.snap, delegate: self,
            logger: logger, metrics: metrics)
        loop.addTurnHandler(HandOver(self), phase: .handOver)
        loop.addTurnHandler(self, phase: .receive)
        if replica.sharesTurns { loop.addTurnHandler(keeper, phase: .flush) }
    }

    /// On its own thread, until told to stop.
    func run() {
        loop.run()
        transport.close()
    }

    // MARK: To the peers

    /// Once in every turn: what other threads have posted.
    func turn(now: Instant) {
        assert(loop.isOwnedByThisThread)
        if !loop.isHelped, isReceivingDatabase != transport.isReceivingDatabase {
            isReceivingDatabase.toggle()
            keeper.isSuspended = isReceivingDatabase
            // Writing the file keeps this thread busy. Requests at other members on the same machine should not wait for it.
            Thread.setComputesLong(isReceivingDatabase)
        }
        directories.files.retry(now: now)
        work.drain(into: &drainedWork)
        for item in drainedWork {
            switch item {
            case .messages(let messages):
                shared.traffic.sent(messages)
                for message in messages { transport.send(message) }
            case .snapshot(let snapshot): send(snapshot)
            case .calls(let calls): for call in calls { transport.call(call) }
            case .peers(let peers):
                keeper.giveUp()
                directories.forget(peers.removed)
                lostPeers.subtract(peers.removed)
                listed = peers
                dialListed()
            case .moves(let addresses):
                moves = addresses
                dialListed()
            case .page(let token, let answer): transport.answer(page: token, answer)
            case .stop: loop.stop()
            }
        }
        drainedWork.removeAll(keepingCapacity: true)
        answers.drain(into: &drainedAnswers)
        for batch in drainedAnswers { deliver(batch) }
        drainedAnswers.removeAll(keepingCapacity: true)
        handOver()
    }

    private func dialListed() {
        guard var list = listed else { return }
        for (place, member) in list.members.enumerated() {
            guard let address = moves[member.id], let stored = try? member.peerURLs.first.map(TransportURL.init) else { continue }
            list.members[place].peerURLs = [stored.at(address).text]
        }
        transport.update(list)
    }

    private func send(_ snapshot: SendSnapshotEffect) {
        guard let content = snapshot.file.content as? SnapshotTransfer.Content else {
            return snapshotSent(to: snapshot.to, succeeded: false)
        }
        transport.send(snapshot, content.pipe)
    }

    private func deliver(_ batch: ResponseBatch) {
        deliveredBytes += batch.block.count
        for response in batch.responses {
            let body = Bytes(batch.block, offset: Int(response.range.offset), count: response.range.count)
            switch response.kind {
            case .message: transport.answer(response.ticket, .body(body))
            case .failure: transport.answer(response.ticket, .status(Int(response.code), body.string))
            case .streamMessage, .streamMessages, .file, .firstPart, .part, .end: preconditionFailure("a peer's request has one answer")
            }
        }
    }

    // MARK: From the peers

    func received(_ messages: [Message]) {
        assert(loop.isOwnedByThisThread)
        shared.traffic.received(messages)
        if arrived.isEmpty { arrived = messages } else { arrived.append(contentsOf: messages) }
        if !origins.isEmpty { adoptOrigin() }
    }

    private func adoptOrigin() {
        guard let origin = origins[shared.leaderID] else { return }
        origins = [:]
        transport.adopt(origin)
        replica.post(.input(.adopted(origin)))
        keeper.giveUp()
        directories.files.replace(directory.originFile, with: origin.text + "\n")
    }

    var isLeader: Bool { shared.isLeader }

    func posted(_ messages: [Message]) {
        assert(loop.isOwnedByThisThread)
        shared.traffic.received(messages)
        posted.append(contentsOf: messages)
    }

    /// A first connection is no event.
    func activityChanged(of id: MemberID, isActive: Bool) {
        guard isActive ? lostPeers.remove(id) != nil : lostPeers.insert(id).inserted else { return }
        let text: String = "the connection to \(TimelineEvent.member(id.rawValue)) \(isActive ? "is back" : "was lost")"
        timeline.note(TimelineEvent(.connection, isActive ? .info : .warning, text))
    }

    func measured(_ id: MemberID, roundTrip: Interval?) { shared.traffic.measured(id, roundTrip: roundTrip) }

    /// Spares the disk a file that the replica would refuse.
    func objection(toSnapshot message: Message) -> String? {
        keeper.giveUp()
        let status = shared.value
        return status.leader == message.from && status.term == message.term ? nil : "this member does not follow the sender"
    }

    func isOutdated(snapshot message: Message) -> Bool { message.term < shared.value.term }

    func received(snapshot message: Message, _ file: SnapshotFile) {
        handOver()
        replica.post(.input(.snapshotReceived(message, file)))
    }

    func unreachable(_ id: MemberID) { replica.post(.input(.unreachable(id))) }

    func snapshotSent(to id: MemberID, succeeded: Bool) { replica.post(.input(.snapshotSent(to: id, succeeded: succeeded))) }

    func answered(_ call: UInt64, _ answer: PeerAnswer) { replica.post(.input(.callAnswered(call, answer))) }

    func requested(_ request: PeerRequest) {
        assert(loop.isOwnedByThisThread)
        let range = ByteRange(offset: bytes.count, count: request.body.count)
        bytes.append(request.body.span)
        requests.append(Request(ticket: request.token, method: request.question, range: range))
    }

    func takes(_ page: PeerPage) -> Bool { agent?.take(page) { [work] in work.post(.page(page.token, $0)) } ?? false }

    func met(_ encounter: Encounter) {
        let isFromOwnAddress: Bool = encounter.answer != nil && encounter.peer.id == encounter.target && !encounter.isWithSuccessor
        if isFromOwnAddress, transport.identity.origin == nil { origins[encounter.target] = encounter.peer.origin }
        if case .removed(let spare?) = encounter.answer, !exchange(&hasNamedSpare, with: true) {
            logger.warn(
                "a member says that a spare has taken this one's place", ["told-by": .string(encounter.peer.id.hex), "spare-id": .string(spare.hex)])
        }
        replica.post(.input(.met(encounter)))
    }

    func metSuccessor(_ id: MemberID, _ state: Sitepb.MemberState) { replica.post(.input(.metSuccessor(id, state))) }

    func judge(_ id: MemberID, incarnation: UInt64, isConfirmed: Bool) -> String? {
        keeper.giveUp()
        return directories.judge(id, number: incarnation, isConfirmed: isConfirmed, member: shared.value.members.first { $0.id == id })
    }

    func incarnation(of id: MemberID) -> UInt64? { directories.number(of: id) }

    func link(_ id: MemberID, isUp: Bool) { replica.post(.input(.link(id, isUp: isUp))) }

    func ended(_ id: MemberID) {
        // Its last messages must not be taken for a sign of life.
        handOver()
        replica.post(.input(.ended(id)))
    }

    func spare(replacing id: MemberID) -> MemberID? { shared.value.members.first { $0.replaces == id }?.id }

    func receiving(from id: MemberID) { replica.post(.input(.receiving(from: id))) }

    func appendsBegin(from id: MemberID) {
        handOver()
        replica.post(.input(.appendsBegin(from: id)))
    }

    var membersJSON: Bytes { Bytes("[" + shared.value.members.map(\.json).joined(separator: ",") + "]\n") }

    var versionJSON: Bytes { shared.value.versionJSON }

    /// The leader's next entries wait for the sync of those before, whichever thread does it, and no entry is applied before its sync. Nobody waits for
    /// a plain heartbeat or its answer.
    private static func mayWait(_ message: Message) -> Bool {
        switch message.kind {
        case .append, .appendResponse: true
        case .heartbeat, .heartbeatResponse: message.context.isEmpty
        case .proposal, .vote, .voteResponse, .snapshot, .transferLeader, .timeoutNow, .readIndex, .readIndexResponse, .preVote, .preVoteResponse:
            false
        }
    }

    private func handOver() {
        assert(loop.isOwnedByThisThread)
        if !arrived.isEmpty {
            if arrived.allSatisfy(Self.mayWait) { loop.forgiveWork() }
            let bytes = EntryCredit.bytes(of: arrived)
            var input = ReplicaInput.input(.peer(exchange(&arrived, with: [])))
            input.entryBytes = bytes
            entryBytes += bytes
            replica.bring(input, in: loop)
        }
        transport.pausesAppends = replica.entryCredit.isUsedUp(by: entryBytes)
        if !posted.isEmpty {
            replica.post(.input(.posted(posted)))
            posted = []
        }
        if !requests.isEmpty {
            replica.post(
                .requests(RequestBatch(loop: index, block: bytes.freeze(), requests: requests, deliveredBytes: deliveredBytes)))
            requests = []
        }
    }

    private final class HandOver: TurnHandler {
        unowned let thread: PeerThread
        init(_ thread: PeerThread) { self.thread = thread }
        func turn(now: Instant) { thread.handOver() }
    }
}

/// Moves a peer thread from the thread that makes it to its own.
struct PeerThreadBox: @unchecked Sendable {
    let thread: PeerThread
}
