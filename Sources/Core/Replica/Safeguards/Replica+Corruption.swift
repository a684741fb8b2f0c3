import EtcdBase
import EtcdWire
import MVCC
import Membership
import Safeguards
import StateMachine

/// Carries out what `CorruptionMonitor` decides, and answers the comparisons of other members.
extension Replica {
    /// Part of every turn.
    mutating func checkForCorruption(into effects: inout Effects) {
        guard corruption.dueAt <= now || !state.alarms.isEmpty, !isInstalling, !isWithoutDatabase else { return }
        while let step = nextComparisonStep() {
            switch step {
            case .hash(let number, let inputs):
                sealOpenBatch(into: &effects)
                jobs.start(comparison: number, inputs, into: &effects)
            case .ask(let number, let members, let request):
                for member in members { monitors.calls.ask(member, .peerHashKV, request, for: .hash(comparison: number), into: &effects) }
            case .raise(let alarms): space.raiseCorruption(alarms, now: now)
            case .end(let alarms): space.endCorruption(alarms, of: state.alarms, held: state.heldAlarms, now: now)
            case .report(let text): effects.errors.append(text)
            case .exit(let reason): effects.fatal = reason
            }
        }
    }

    private mutating func nextComparisonStep() -> CorruptionMonitor.Step? {
        let held: [Alarms.Alarm] = state.alarms.isRaised(Alarms.corrupt) ? state.heldAlarms : []
        let facts = CorruptionMonitor.Facts(
            applied: state.applied, membership: state.membership, alarms: state.alarms, held: held, isCurrent: isCurrent)
        return corruption.nextStep(raft, state.store, facts, now: now)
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
        if corruption.isComparable(revision), let remembered = state.store.rememberedHash(of: revision) {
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
