import EtcdBase
import EtcdWire
import Histories

/// In place of the transport: every running member dials the addresses of its members, and both sides get what the headers would tell them.
extension ModelMachines {
    typealias ModelDial = (link: Link, target: MemberID)

    var dials: [ModelDial] {
        var dials: [ModelDial] = []
        for from in running.ordered() {
            for (target, address) in (disks[from]?.addresses ?? [:]).ordered(by: { $0.key < $1.key }) where address != from {
                let link = Link(from: from, to: movedAddress.flatMap { $0.from == address ? $0.to : nil } ?? address)
                if link.to != from, running.contains(link.to), link != cut, areConnected(from, link.to) { dials.append((link, target)) }
            }
        }
        return dials
    }

    /// What the member knows after all have dialled for longer than any rule waits. `all` has the facts of each running member.
    func evidence(at address: Int, among all: [MemberHistory?]) -> Evidence? {
        guard let own = all[address], let disk = disks[address] else { return nil }
        var disputes = Disputes(patience: .seconds(3))
        let end: Instant = Instant(nanoseconds: 0) + .seconds(4)
        for (link, target) in dials where link.from == address || link.to == address {
            guard let caller = all[link.from], let answerer = all[link.to] else { continue }
            let expected: UInt64? = caller.program == .upstream ? nil : disks[link.from]?.knownDirectories[target]
            let fits: Bool = disks[link.from]?.history == disks[link.to]?.history && answerer.id == target
            let answer: Encounter.Answer = answerer.removed?.contains(caller.id) == true ? .removed(spare: nil) : fits ? .accepted : .refused
            let isCaller: Bool = link.from == address
            var peer: MemberHistory = (isCaller ? answerer : caller).asTold
            // An upstream member shows that it leads only by the heartbeats that it sends.
            if isCaller, peer.program == .upstream { peer.leader = nil }
            let encounter = Encounter(
                with: peer, target: target, expected: expected, answer: isCaller ? answer : nil)
            for now in [Instant(nanoseconds: 0), end] { disputes.note(encounter, own: own, now: now) }
        }
        var standing = Standing(own)
        standing.isLeaderless = own.leader == nil
        standing.rivals = disk.rivals
        // As in `ForceCheck`, the operator's choice hides no peer from a forced start.
        standing.overruledRivals = own.isForcing ? [] : disk.overruledRivals
        standing.supersededAt = disk.supersededAt
        standing.isFlagLeftOver = disk.hadForceFlag
        return disputes.evidence(for: standing, now: end)
    }

    /// All members decide at the same moment, so that two which would stop each other do.
    func verdicts() -> [Int: Verdict] {
        let all: [MemberHistory?] = disks.indices.map(facts)
        var verdicts: [Int: Verdict] = [:]
        for address in running {
            guard let own = all[address], !own.isFenced || disks[address]?.supersededAt != nil else { continue }
            if own.program == .upstream {
                let remover: ModelDial? = dials.first { $0.link.from == address && all[$0.link.to]?.removed?.contains(own.id) == true }
                verdicts[address] = remover.map { .removed(by: $0.target, spare: nil) } ?? .goOn
            } else {
                verdicts[address] = evidence(at: address, among: all).map { HistoryRule.decide($0) }
            }
        }
        return verdicts
    }

    func verdictOnForcing(_ address: Int) -> Verdict? {
        var others: ModelMachines = self
        others.stop(address)
        var all: [MemberHistory?] = disks.indices.map(others.facts)
        all[address] = disks[address]?.facts
        all[address]?.isForcing = true
        return evidence(at: address, among: all).map { HistoryRule.decide($0) }
    }

    func evidence(at address: Int) -> Evidence? { evidence(at: address, among: disks.indices.map(facts)) }

    /// Returns whether the member's state has changed.
    mutating func obey(_ verdict: Verdict, at address: Int, decidedIn earlier: ModelMachines) -> Bool {
        guard var disk = disks[address] else { return false }
        let before: [Bool] = [disk.facts.isFenced, inService.contains(address), running.contains(address)]
        switch verdict {
        case .goOn, .wait:
            disk.supersededAt = nil
            disk.facts.isFenced = false
        case .stayFenced, .ignoreForce: break
        case .exit, .removed: stop(address)
        case .superseded(let member, _):
            disk.supersededAt = disk.supersededAt ?? member
            disk.facts.isFenced = true
        case .yielded, .takenOver: disk.facts.isFenced = true
        }
        if disk.facts.isFenced {
            let stored: [UInt64] = disks[address]?.facts.isFenced == true ? disk.fencedBy : []
            disk.fencedBy = Set(stored + (earlier.evidence(at: address)?.rivals.marks ?? [])).ordered()
        }
        disks[address] = disk
        if verdict != .goOn || quorum(of: address).isEmpty { inService.remove(address) }
        return before != [disk.facts.isFenced, inService.contains(address), running.contains(address)]
    }
}

extension MemberHistory {
    /// What a peer learns of these facts.
    var asTold: MemberHistory {
        var told = MemberHistory(id, program)
        guard program != .upstream else {
            told.voters = voters
            told.view = view
            if leader == id { told.leader = id }
            return told
        }
        told.directory = directory
        told.origin = origin
        told.lineage = lineage
        told.take(report)
        return told
    }
}
