import Cluster
import EtcdBase
import EtcdWire

/// In place of the transport: every running member dials the addresses of its members, and both sides get what the headers would tell them.
extension ModelMachines {
    var dials: [(link: Link, target: MemberID)] {
        running.ordered().flatMap { (from: Int) -> [(link: Link, target: MemberID)] in
            let members: [(key: MemberID, value: Int)] = (disks[from]?.addresses ?? [:]).ordered { $0.key < $1.key }
            let all: [(link: Link, target: MemberID)] = members.map { (Link(from: from, to: $0.value), $0.key) }
            return all.filter { $0.link.to != from && running.contains($0.link.to) && $0.link != cut }
        }
    }

    /// Lets the members dial for longer than any rule waits. All decide at the same moment, so that two which would stop each other do.
    func verdicts() -> [Int: Verdict] {
        let all: [MemberHistory?] = disks.indices.map(facts)
        var disputes: [Int: Disputes] = [:]
        var verdicts: [Int: Verdict] = [:]
        func standing(_ facts: MemberHistory) -> Disputes.Own { Disputes.Own(facts, facts.leader == nil ? .lost : .current) }
        func tell(_ address: Int, _ own: MemberHistory, _ encounter: Encounter) {
            for seconds: Int64 in [0, 4] {
                let now: Instant = Instant(nanoseconds: 0) + .seconds(seconds)
                disputes[address, default: Disputes(patience: .seconds(3))].note(encounter, standing(own), now: now)
            }
        }
        for (link, target) in dials {
            guard let caller = all[link.from], let answerer = all[link.to] else { continue }
            let expected: UInt64? = caller.program == .upstream ? nil : disks[link.from]?.knownDirectories[target]
            let answer: Encounter.Answer = answerer.removed?.contains(caller.id) == true ? .removed(spare: nil) : .refused
            if answerer.program != .upstream {
                tell(link.to, answerer, Encounter(with: caller.asTold, target: target, expected: expected, answer: nil))
            }
            if caller.program != .upstream {
                tell(link.from, caller, Encounter(with: answerer.asTold, target: target, expected: expected, answer: answer))
            } else if answer != .refused {
                verdicts[link.from] = .removed(by: answerer.id, spare: nil)
            }
        }
        for (address, known) in disputes {
            if let own = all[address], !own.isFenced { verdicts[address] = known.verdict(standing(own)) }
        }
        return verdicts.filter { $0.value != .goOn }
    }

    mutating func obey(_ verdict: Verdict, at address: Int) {
        switch verdict {
        case .goOn, .wait: break
        case .exit, .removed: running.remove(address)
        case .superseded: disks[address]?.facts.isFenced = true
        case .yielded(_, let others):
            let addresses: [Int] = others.compactMap { disks[address]?.addresses[$0] }
            for member in addresses + [address] where disks[member]?.history == disks[address]?.history { disks[member]?.facts.isFenced = true }
        }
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
