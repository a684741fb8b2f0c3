import Cluster
import EtcdBase
import EtcdWire
import MVCC
import Raft
import StateMachine
import Storage

/// Carries out what `CorruptionMonitor` decides, and answers the comparisons of other members.
extension Replica {
    /// Part of every turn.
    mutating func checkForCorruption(into effects: inout Effects) {
        guard corruption.isDue(now: now) || !state.alarms.isEmpty, !isInstalling, !isWithoutDatabase else { return }
        while let step = nextComparisonStep(into: &effects) {
            switch step {
            case .hash(let number, let inputs):
                sealOpenBatch(into: &effects)
                jobs.start(comparison: number, inputs, into: &effects)
            case .ask(let number, let members, let request):
                for member in members { monitors.calls.ask(member, .peerHashKV, request, for: .hash(comparison: number), into: &effects) }
            case .raise(let alarms): space.alarms.propose(.activate, alarms, now: now)
            case .end(let alarms): space.alarms.endCorruption(alarms, of: state.alarms, held: state.heldAlarms, now: now)
            }
        }
    }

    private mutating func nextComparisonStep(into effects: inout Effects) -> CorruptionMonitor.Step? {
        let found: [Alarms.Alarm] = state.alarms.all(kind: Alarms.corrupt).filter { !state.heldAlarms.contains($0) }
        let facts = CorruptionMonitor.Facts(applied: state.applied, membership: state.membership, alarms: state.alarms, corruptionsFound: found)
        if let step = corruption.advance(raft, state.store, facts, now: now, into: &effects) { return step }
        return corruption.begin(raft, state.store, facts, isCurrent: isCurrent, now: now)
    }

    /// GET /members/hashkv
    mutating func peerHashKV(_ request: Request, _ batch: RequestBatch, into effects: inout Effects) {
        let responses = effects.responses[Int(batch.loop)]
        let revision: Int64
        do throws(JSONError) {
            revision = try HashReport.requestedRevision(json: batch.block.span.subscripted(request.range))
        } catch {
            return responses.failPeer(request.ticket, status: 400, "error unmarshalling request")
        }
        if !corruption.incomparable.contains(revision), let remembered = state.store.rememberedHash(of: revision) {
            let report = HashReport(
                hash: remembered.hash, compactRevision: remembered.compactRevision, revision: state.store.currentRevision,
                hashRevision: remembered.revision)
            return responses.answer(request.ticket, text: report.json)
        }
        do throws(StoreError) {
            startJob(.hashKV(try state.store.hashInputs(revision: revision, readsValues: false)), for: request, batch.loop, into: &effects)
        } catch {
            let text = CallError(error).text
            let inner = text.hasPrefix("etcdserver: ") ? String(text.dropFirst("etcdserver: ".count)) : text
            responses.failPeer(request.ticket, status: 400, inner)
        }
    }
}
