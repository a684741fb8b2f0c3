import EtcdBase
import Histories

/// The invariants of `HistoryModel`. They use what has really happened, which the members cannot see.
extension ModelMachines {
    /// A member in service that holds data is stopped only where etcd would stop it, and never by a copy.
    func objection(toStopping address: Int) -> String? {
        guard inService.contains(address), let disk = disks[address], disk.facts.program == .current, !disk.facts.isBlank else { return nil }
        let isExcused: Bool = dials.contains { link, target in
            guard let caller = disks[link.from], let answerer = disks[link.to], answerer.facts.id == target else { return false }
            if link.from == address {
                let isForcedVoter: Bool =
                    histories[answerer.history].beginning == .forced && caller.knownDirectories[target] == answerer.facts.directory
                return isForcedVoter && answerer.facts.removed?.contains(caller.facts.id) == true
            }
            let isAccident: Bool = [.emptyStart, .image].contains(histories[disk.history].beginning) && disk.facts.voters.count == 1
            let callerServes: Bool = caller.facts.program == .upstream ? !quorum(of: link.from).isEmpty : inService.contains(link.from)
            return link.to == address && isAccident && callerServes && histories[caller.history].beginning != .copy
        }
        return isExcused ? nil : "machine \(address) is stopped while it is in service"
    }

    /// Members of the original cluster that were down during a recovery do not undo it.
    func objection(toServing address: Int) -> String? {
        guard let disk = disks[address], disk.history == 0, disk.facts.program == .current, disk.rivals.isEmpty else { return nil }
        guard disk.overruledRivals.isEmpty, inService.isDisjoint(with: quorum(of: address)) else { return nil }
        let reachesRecovery: Bool = dials.contains { link, _ in
            guard link.from == address, inService.contains(link.to), let answerer = disks[link.to] else { return false }
            return histories[answerer.history].isRecovery && !answerer.facts.isBlank
        }
        return reachesRecovery ? "machine \(address) begins to serve although it reaches a recovery" : nil
    }

    /// A forced start of an original member makes no further cluster if it is in contact with its majority, or with a peer that was forced.
    func objection(toForcing address: Int) -> String? {
        guard disks[address]?.history == 0, cut == nil, movedAddress == nil else { return nil }
        var others: ModelMachines = self
        others.stop(address)
        let reachesCluster: Bool = dials.contains { link, target in
            guard link.from == address, let peer = disks[link.to], peer.facts.id == target, !peer.facts.isBlank else { return false }
            return !others.quorum(of: link.to).isEmpty && (peer.history == 0 || histories[peer.history].beginning == .forced)
        }
        return reachesCluster ? "machine \(address) is forced although its cluster runs" : nil
    }

    /// The original data directories are a cluster again when they are all back.
    var objectionToUndo: String? {
        let areAllBack: Bool = (0...2).allSatisfy { running.contains($0) && disks[$0]?.history == 0 && disks[$0]?.facts.voters.count == 3 }
        guard areAllBack, cut == nil, movedAddress == nil, !isFirstIsolated else { return nil }
        return inService.isSuperset(of: 0...2) ? nil : "the original data directories do not serve"
    }

    /// If one history in service dials another, both report split brain.
    func objection(toReportsBy reporting: Set<Int>) -> String? {
        for (link, _) in dials where inService.isSuperset(of: [link.from, link.to]) {
            guard let caller = disks[link.from], let answerer = disks[link.to], caller.history != answerer.history else { continue }
            guard caller.facts.program == .current, answerer.facts.program == .current else { continue }
            if !reporting.isSuperset(of: [link.from, link.to]) { return "machines \(link.from) and \(link.to) serve different histories in silence" }
        }
        return nil
    }
}
