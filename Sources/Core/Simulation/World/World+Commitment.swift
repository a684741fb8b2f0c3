import EtcdBase
import Raft
import Replica

extension World {
    /// Raft §5.4.2: a leader advances its commit index only to entries of its own term. An entry of an earlier term may still be
    /// overwritten, even if a majority has it on disk.
    func checkCommitment(_ node: Node) {
        guard let commitment = inspect(node.slot, { $0.commitment }) else { return }
        let before = node.commitment
        node.commitment = (commitment.leads, commitment.index)
        guard let term = commitment.leads, before.leads == term, commitment.index > before.index, commitment.term != term else { return }
        let found = commitment.term.map { "\($0)" } ?? "unknown"
        violate(.logMatching, "\(node.name) leads in term \(term) and commits up to entry \(commitment.index) of term \(found) by counting")
    }
}
