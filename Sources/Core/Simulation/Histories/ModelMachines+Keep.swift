import EtcdBase
import EtcdWire
import Histories

/// `etcdctl cluster keep` in `HistoryModel`, and what it must achieve.
extension ModelMachines {
    /// Returns false if the command changes no member.
    mutating func keepSide(of address: Int) -> Bool {
        guard histories.count > 1, running.contains(address) else { return false }
        let side: [Int] = running.filter { disks[$0]?.history == disks[address]?.history }
        let kept: [(Int, Disk)] = side.compactMap { member in keptDisk(at: member).map { (member, $0) } }
        for (member, disk) in kept { disks[member] = disk }
        return !kept.isEmpty
    }

    private func keptDisk(at address: Int) -> Disk? {
        guard var disk = disks[address], disk.facts.program == .current, let evidence = evidence(at: address) else { return nil }
        let rivals: [UInt64] = disk.fencedBy + evidence.rivals.marks
        guard !rivals.isEmpty, evidence.verdict(overruling: rivals) == .goOn else { return nil }
        let others: [Disk] = (disks + [original]).compactMap(\.self).filter { $0.history != disk.history }
        disk.keptAgainst.formUnion(
            others.filter { disk.facts.asTold.marks(fitting: $0.facts.asTold).contains(where: rivals.contains) }.map(\.history))
        disk.overruledRivals = Set(disk.overruledRivals + rivals).ordered()
        disk.fencedBy = []
        disk.supersededAt = nil
        disk.facts.isFenced = false
        return disk
    }

    /// The histories that the operator has overruled never stop a member that has a quorum, even after a power cut.
    func objection(toKeptMember address: Int, getting verdict: Verdict) -> String? {
        guard verdict != .goOn, let disk = disks[address], !disk.keptAgainst.isEmpty, !quorum(of: address).isEmpty else { return nil }
        let others: Set<Int> = Set(running.compactMap { disks[$0]?.history }).subtracting([disk.history])
        return others.isSubset(of: disk.keptAgainst) ? "machine \(address) is stopped although the operator has kept its data" : nil
    }
}
