import EtcdBase
import Raft

/// The requests that wait at one member. Writes are proposed, and proposed again, by the replica's rule (ARCHITECTURE §5.4).
struct ModelClients {
    struct Flight {
        var data: Bytes
        var term: Term
        /// Nil for a leader's own.
        var after: LogIndex?
    }

    var held: [Bytes] = []
    var flights: [Flight] = []
    /// Reads that wait until their index is applied.
    var reads: [ReadState] = []

    mutating func propose(to node: inout RaftNode, applied: LogPosition) {
        guard !held.isEmpty, node.isLeader || node.leader != .zero && applied.term == node.term else { return }
        let isFenced: Bool = !node.isLeader && node.leaderKeepsFences
        do throws(RaftError) { _ = isFenced ? try node.propose(batch: held, after: applied.index) : try node.propose(batch: held) } catch { return }
        if node.leaderKeepsFences {
            for data in held { flights.append(Flight(data: data, term: node.term, after: isFenced ? applied.index : nil)) }
        }
        held = []
    }

    mutating func noteApplied(_ entry: Entry) {
        guard entry.isFence else { return flights.removeAll { $0.data == entry.data } }
        func isLost(_ flight: Flight) -> Bool { entry.term > flight.term || flight.after.map { entry.index > $0 } ?? false }
        held += flights.filter(isLost).map(\.data)
        flights.removeAll(where: isLost)
    }

    mutating func takeReads(through applied: LogIndex) -> [ReadState] {
        defer { reads.removeAll { $0.index <= applied } }
        return reads.filter { $0.index <= applied }
    }
}
