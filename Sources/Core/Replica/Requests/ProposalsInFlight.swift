import EtcdBase

/// A proposal that Raft does not have at the moment.
struct HeldProposal {
    var id: UInt64
    var data: Bytes
    var deadline: Instant
}

/// Proposals that Raft has taken and whose clients may still wait, kept so that they can be proposed again if they are lost (ARCHITECTURE §5.4).
///
/// It holds only proposals whose loss can become certain. Above `bytesMax` the oldest are forgotten, and their clients time out if they are lost.
struct ProposalsInFlight {
    /// When proposals are certain to be lost, unless they are applied by then.
    struct Bound {
        /// An entry of a later term is applied.
        var term: Term
        /// Or a fence after this index. Nil for the leader's own, which are in its log.
        var after: LogIndex?

        func isPassed(byFence fence: LogIndex, of fenceTerm: Term) -> Bool { fenceTerm > term || after.map { fence > $0 } ?? false }
    }

    private struct Flight {
        /// One proposal, or those of a turn with a frame before each.
        var data: Bytes
        var isFramed: Bool
        var lastID: UInt64
        var bound: Bound
    }

    private var flights = Queue<Flight>()
    private var bytes = 0

    private static let bytesMax = 64 << 20
    /// A proposal's id and its length.
    static let frameBytes = 12

    var isEmpty: Bool { flights.isEmpty }
    var hasForwarded: Bool { !flights.isEmpty && flights[flights.count - 1].bound.after != nil }

    static func appendFrame(id: UInt64, length: Int, to out: inout ByteBuffer) {
        out.append(littleEndian: id)
        out.append(bigEndian: UInt32(length))
    }

    /// The id of the proposal at `range` of a framed block.
    static func id(at range: ByteRange, in block: ByteBlock) -> UInt64 { block.span.loadLittleEndian64(at: Int(range.offset) - frameBytes) }

    mutating func add(framed block: ByteBlock, lastID: UInt64, _ bound: Bound) {
        add(Flight(data: Bytes(block), isFramed: true, lastID: lastID, bound: bound))
    }

    mutating func add(_ proposal: HeldProposal, _ bound: Bound) {
        add(Flight(data: proposal.data, isFramed: false, lastID: proposal.id, bound: bound))
    }

    private mutating func add(_ flight: consuming Flight) {
        bytes += flight.data.count
        flights.append(flight)
        while bytes > Self.bytesMax { dropFirst() }
    }

    private mutating func dropFirst() { bytes -= flights.popFirst()?.data.count ?? 0 }

    /// Forgets the oldest ones, as far as all their clients have an answer.
    mutating func dropAnswered(_ clients: borrowing WaitingClients) {
        while !flights.isEmpty, clients.areAnswered(through: flights[0].lastID) { dropFirst() }
    }

    /// Removes the proposals that this fence has overtaken, and returns those for which a client waits.
    mutating func takeLost(fence: LogIndex, of term: Term, _ clients: borrowing WaitingClients) -> [HeldProposal] {
        var lost: [HeldProposal] = []
        for _ in 0..<flights.count {
            guard let flight = flights.popFirst() else { break }
            guard flight.bound.isPassed(byFence: fence, of: term) else {
                flights.append(flight)
                continue
            }
            bytes -= flight.data.count
            for (id, data) in Self.proposals(of: flight) {
                // What the replica proposes by itself, it repeats by itself if it is still due.
                guard let client = clients[id], client.ticket != 0 else { continue }
                lost.append(HeldProposal(id: id, data: data, deadline: client.deadline))
            }
        }
        return lost
    }

    private static func proposals(of flight: Flight) -> [(id: UInt64, data: Bytes)] {
        guard flight.isFramed else { return [(flight.lastID, flight.data)] }
        var found: [(id: UInt64, data: Bytes)] = []
        var offset = 0
        while offset < flight.data.count {
            let length = Int(flight.data.span.loadBigEndian32(at: offset + 8))
            found.append((flight.data.span.loadLittleEndian64(at: offset), flight.data.slice(offset + frameBytes, count: length)))
            offset += frameBytes + length
        }
        return found
    }
}
