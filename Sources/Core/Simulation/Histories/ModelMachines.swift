import EtcdBase
import EtcdWire
import Histories

/// The machines of `HistoryModel`, each with a fixed address, and what an operator's steps do to their disks.
///
/// Raft is left out: the running members of a history have a leader if they are a majority, and a change reaches all of them at once.
package struct ModelMachines {
    struct Disk {
        /// All that the member knows, and so all that `HistoryRule` gets.
        var facts: MemberHistory
        var addresses: [MemberID: Int]
        var knownDirectories: [MemberID: UInt64] = [:]
        var forcedOut: Set<MemberID> = []
        var supersededAt: MemberID?
        var rivals: [UInt64] = []
        var fencedBy: [UInt64] = []
        var overruledRivals: [UInt64] = []
        /// The histories that the operator has really overruled. Only the checks use it.
        var keptAgainst: Set<Int> = []
        var hadForceFlag: Bool = false
        /// Which history it really belongs to. Only the checks and the stand-in for Raft look at it.
        var history: Int
    }

    enum Beginning: UInt64 { case founded, emptyStart, image, restored, forced, copy }

    struct History {
        let beginning: Beginning

        var isRecovery: Bool { beginning == .restored || beginning == .forced }
    }

    struct Link: Hashable {
        let from: Int
        let to: Int
    }

    /// By address.
    var disks: [Disk?]
    var running: Set<Int>
    /// In the order in which they began.
    var histories: [History] = [History(beginning: .founded)]
    /// Of the first machine, from when it was the only voter.
    var image: Disk?
    /// The first machine's disk from before the last step that replaced it.
    var original: Disk?
    /// The machines whose members have a quorum and have begun to serve.
    var inService: Set<Int> = []
    var cut: Link?
    var isFirstIsolated: Bool = false
    /// Dials of the address `from` reach the machine `to`.
    var movedAddress: Link?
    /// `--force-new-cluster` is in the settings of all machines.
    var isFlagShared: Bool = false
    var stepsTaken: Int = 0
    var violation: String?
    private var lastNumber: UInt64 = 1

    /// The first member's flags name only itself, so it has this id at every empty start and restore.
    private static let founder: MemberID = .init(1)

    /// A cluster that has grown from its first member. `others`: the program of the other two.
    init(machines: Int, others: MemberHistory.Program) {
        disks = Array(repeating: nil, count: machines)
        running = [0]
        disks[0] = newDisk(origin: Origin(text: "0 0 0"), history: 0)
        disks[0]?.facts.isBlank = false
        image = disks[0]
        for address in 1...2 { add(address, through: 0, program: others) }
        inService = running
    }

    private mutating func draw() -> UInt64 {
        lastNumber += 1
        return lastNumber
    }

    private mutating func newDisk(origin: Origin?, history: Int) -> Disk {
        var facts = MemberHistory(Self.founder)
        facts.directory = draw()
        facts.origin = origin
        facts.descent = Sitepb.Memory().descent(of: origin)
        facts.voters = [Self.founder]
        facts.removed = []
        facts.view = .settled
        facts.isBlank = origin?.isEmpty == true
        return Disk(facts: facts, addresses: [Self.founder: 0], history: history)
    }

    private mutating func begin(_ beginning: Beginning) -> Int {
        histories.append(History(beginning: beginning))
        return histories.count - 1
    }

    func areConnected(_ one: Int, _ other: Int) -> Bool { !isFirstIsolated || (one == 0) == (other == 0) }

    // MARK: In place of Raft

    /// The running members that form a quorum with this one, ascending. Empty if there is none.
    func quorum(of address: Int) -> [Int] {
        guard let disk = disks[address], running.contains(address), !disk.facts.isFenced else { return [] }
        let members: [Int] = running.ordered().filter { other in
            guard let theirs = disks[other], theirs.history == disk.history, !theirs.facts.isFenced else { return false }
            return areConnected(address, other) && disk.facts.lists(theirs.facts.id) && theirs.facts.lists(disk.facts.id)
        }
        return members.count * 2 > disk.facts.voters.count ? members : []
    }

    /// As the member would compute them now.
    func facts(of address: Int) -> MemberHistory? {
        guard running.contains(address), var facts = disks[address]?.facts else { return nil }
        facts.leader = quorum(of: address).first.flatMap { disks[$0]?.facts.id }
        facts.isOnlyVoter = facts.voters == [facts.id]
        facts.isNewcomer = !inService.contains(address)
        facts.lineage = Lineage(facts.origin)
        return facts
    }

    mutating func write(at address: Int, _ change: (inout Disk) -> Void = { $0.facts.isBlank = false }) {
        for member in quorum(of: address) {
            guard var disk = disks[member] else { continue }
            disk.facts.descent.provisionalTerm = 0
            disk.facts.removed?.formUnion(disk.forcedOut)
            disk.forcedOut = []
            change(&disk)
            disks[member] = disk
        }
    }

    // MARK: The operator's steps

    mutating func add(_ address: Int, through member: Int, program: MemberHistory.Program = .current) {
        let id = MemberID(draw())
        let directory: UInt64? = program == .upstream ? nil : draw()
        write(at: member) { disk in
            disk.facts.voters.insert(id)
            disk.addresses[id] = address
            disk.knownDirectories[id] = directory
        }
        guard var disk = disks[member] else { return }
        disk.knownDirectories[disk.facts.id] = disk.facts.directory
        disk.facts.id = id
        disk.facts.program = program
        disk.hadForceFlag = false
        (disk.fencedBy, disk.overruledRivals, disk.keptAgainst) = ([], [], [])
        disk.facts.directory = directory
        disks[address] = disk
        running.insert(address)
    }

    mutating func stop(_ address: Int) {
        running.remove(address)
        inService.remove(address)
    }

    mutating func start(_ address: Int, withForceFlag: Bool) {
        stop(address)
        running.insert(address)
        guard let disk = disks[address], disk.facts.program == .current else { return }
        if withForceFlag, verdictOnForcing(address) == .goOn {
            violation = violation ?? objection(toForcing: address)
            boot(address, from: forced(disk, at: address, .forced))
        }
        disks[address]?.hadForceFlag = withForceFlag
    }

    mutating func boot(_ address: Int, from disk: Disk?) {
        if address == 0 { original = disks[0] }
        stop(address)
        disks[address] = disk
        running.insert(address)
    }

    mutating func wipeFirst() { boot(0, from: newDisk(origin: Origin(text: "0 0 0"), history: begin(.emptyStart))) }

    mutating func restoreFirst() { boot(0, from: restored(.restored)) }

    mutating func bootImage() {
        var disk: Disk? = image
        disk?.history = begin(.image)
        boot(0, from: disk)
    }

    /// Makes a second cluster on the machines 3 and 4, from a snapshot or from a copy of the first disk, and writes to it.
    mutating func makeSecondCluster(fromSnapshot: Bool) {
        guard let first = disks[0] else { return }
        var disk: Disk = fromSnapshot ? restored(.copy) : forced(first, at: 3, .copy)
        disk.addresses = [disk.facts.id: 3]
        boot(3, from: disk)
        write(at: 3)
        add(4, through: 3)
    }

    /// Always the same snapshot, and by a clock that stands still.
    private mutating func restored(_ beginning: Beginning) -> Disk {
        guard let origin = Origin(text: "5 5 1") else { preconditionFailure("the text is an origin") }
        var disk: Disk = newDisk(origin: origin, history: begin(beginning))
        disk.facts.descent = Descent().child
        disk.facts.descent.begin(origin, number: draw(), after: Term(1))
        return disk
    }

    private mutating func forced(_ former: Disk, at address: Int, _ beginning: Beginning) -> Disk {
        guard let origin = Origin(text: "9 \(draw()) 1") else { preconditionFailure("the text is an origin") }
        var disk = Disk(facts: former.facts, addresses: [former.facts.id: address], history: begin(beginning))
        disk.facts.origin = origin
        disk.facts.descent = former.facts.descent.child
        disk.facts.descent.begin(origin, number: draw(), after: Term(1))
        disk.facts.descent.forcedOnCopy = beginning == .copy
        disk.facts.isFenced = false
        disk.facts.voters = [former.facts.id]
        disk.forcedOut = former.forcedOut.union(former.facts.voters.subtracting([former.facts.id]))
        return disk
    }
}
