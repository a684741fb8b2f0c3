import EtcdBase
import EtcdWire
import Membership
import Raft
import Replica
import Safeguards

/// The sites of a run, and what their operators have saved.
struct SiteState {
    /// How many members the second site is to have.
    var standbys: Int = 0
    /// All of them have started.
    var isComplete: Bool = false
    /// The keys in the exports of members that have rejoined.
    var saved: Set<[UInt8]> = []
    /// Members whose writes are being saved, by slot.
    var saving: Set<Int> = []
    /// The tickets of calls that a member also answers without its data.
    var callsWithoutData: Set<UInt64> = []
    /// The move after the end of the faults has succeeded.
    var hasMoved: Bool = false
    /// The hash of each applied entry, in whichever history.
    var entries: [LogPosition: UInt64] = [:]
}

/// Two sites, whose operators do not talk to each other: they give any command at any time, and leave it to the members to refuse.
extension World {
    func placeSites() {
        for node in nodes { node.configuration.site = "a" }
        sites.standbys = nodes.count
        if nodes.count == 3, operatorDice.happens(1, in: 4) {
            (nodes[2].configuration.site, nodes[2].configuration.neverLeads, sites.standbys) = ("c", true, 2)
        }
        addStandbys()
        at(faultsEnd - now + .seconds(1)) { [unowned self] in restoreSites() }
        guard profile.kind == .sites else { return }
        check { world in if world.sites.isComplete, !world.sites.hasMoved { world.violate(.liveness, "a move without faults has not ended") } }
    }

    func distance(_ from: Int, _ to: Int) -> Interval { nodes[from].configuration.site == nodes[to].configuration.site ? .zero : .milliseconds(15) }

    private var runningNodes: [Node] { nodes.filter(\.isRunning) }

    private func addStandbys() {
        at(.milliseconds(500)) { [unowned self] in
            guard faultsActive else { return }
            let members: [MemberRecord] = operations.membership.members
            let isSettled: Bool = !operations.isBusy && members.count >= limits.founders && members.allSatisfy(\.isStarted)
            sites.isComplete = isSettled && members.count >= limits.founders + sites.standbys
            guard !sites.isComplete else { return }
            // An addition is refused until the voters have been connected for some seconds.
            if isSettled, now > Instant(nanoseconds: 0) + .seconds(7), nodes.count < 12, let asked = runningNodes.randomPick(&operatorDice) {
                add(asking: asked.slot, site: "b")
            }
            addStandbys()
        }
    }

    func inflict(onSites kind: FaultKind) -> Bool {
        guard sites.isComplete, let node = runningNodes.randomPick(&operatorDice) else { return false }
        let (here, elsewhere): ([Node], [Node]) = (
            nodes.filter { $0.configuration.site == node.configuration.site }, nodes.filter { $0.configuration.site != node.configuration.site }
        )
        switch kind {
        case .sitesCut:
            cut(here.flatMap { one in elsewhere.flatMap { [(one.slot, $0.slot), ($0.slot, one.slot)] } }, longFor: 3)
            if profile.kind == .takeover { for side in [here, elsewhere] { takeOverSoon(side) } }
        case .siteLost:
            for lost in here where lost.condition == .up {
                lost.note("loses power with its site")
                lost.end(power: true)
            }
            takeOverSoon(elsewhere)
        case .siteMoved: move(to: operatorDice.pick(["a", "b"]), calls: operatorDice.within(1...40))
        case .takeover: takeOver(at: node, isForced: operatorDice.happens(1, in: 8))
        default: for member in runningNodes where member.status.service.isFenced && operatorDice.happens(2, in: 3) { rejoin(member) }
        }
        // Those three count when they succeed.
        return kind == .sitesCut || kind == .siteLost
    }

    private func ask(_ method: RequestMethod, _ request: Sitepb.SiteRequest, _ node: Node, _ answered: @escaping (Sitepb.SiteResponse?) -> Void) {
        call(method, request, to: node.slot) { [unowned self] answer in
            let response: Sitepb.SiteResponse? = answer.flatMap { $0.kind == .message ? try? Sitepb.SiteResponse(decoding: $0.bytes) : nil }
            note("\(method) \(request.site) at \(node.name): \(response?.text.filter { $0 != "\n" } ?? answer?.text ?? "no answer")")
            answered(response)
        }
        if method == .siteState || method == .siteRejoin { sites.callsWithoutData.insert(clients.nextOwnTicket) }
    }

    /// The command is interrupted after so many `calls`.
    private func move(to site: String, calls: Int) {
        guard calls > 0, let node = runningNodes.randomPick(&operatorDice) else { return }
        let isLast: Bool = !faultsActive
        ask(.siteMove, .with { $0.site = site }, node) { [unowned self] response in
            guard response?.done == true else {
                return at(.milliseconds(100)) { [unowned self] in if isLast || faultsActive { move(to: site, calls: calls - 1) } }
            }
            coverage.count(.siteMoved)
            if isLast { sites.hasMoved = true }
        }
    }

    private func takeOverSoon(_ side: [Node]) {
        at(operatorDice.interval(.zero ... .seconds(4))) { [unowned self] in
            if faultsActive, let node = side.filter(\.isRunning).randomPick(&operatorDice) { takeOver(at: node, isForced: false) }
        }
    }

    private func takeOver(at node: Node, isForced: Bool) {
        let before: Sitepb.Takeover? = node.status.takeover
        ask(.siteTakeOver, .with { ($0.site, $0.force) = (node.configuration.site, isForced) }, node) { [unowned self] response in
            if response?.done == true, node.status.takeover != before { coverage.count(.takeover) }
        }
    }

    private func rejoin(_ node: Node) {
        guard sites.saving.insert(node.slot).inserted else { return }
        ask(.siteState, Sitepb.SiteRequest(), node) { [unowned self] response in
            // Only a member that has its data lists the others.
            if response?.members.isEmpty == true { putAside(node) } else { save(node, after: 0) }
        }
    }

    private func save(_ node: Node, after revision: Int64) {
        ask(.siteLost, .with { $0.afterRevision = revision }, node) { [unowned self] page in
            guard let page else { return _ = sites.saving.remove(node.slot) }
            sites.saved.formUnion(page.kvs.map(\.key))
            if page.done { putAside(node) } else { save(node, after: page.revision) }
        }
    }

    private func putAside(_ node: Node) {
        ask(.siteRejoin, Sitepb.SiteRequest(), node) { [unowned self] response in
            sites.saving.remove(node.slot)
            if response != nil { coverage.count(.rejoin) }
        }
    }

    /// After the faults: a last move, or whatever it takes to get one cluster with all members.
    private func restoreSites(leaderless: Int = 0) {
        guard sites.isComplete else { return }
        guard profile.kind == .takeover else { return move(to: operatorDice.pick(["a", "b"]), calls: 2000) }
        for node in runningNodes where node.status.service.isFenced { rejoin(node) }
        let isLed: Bool = runningNodes.contains(where: \.status.isLeader)
        // The voters that are left of a takeover may be too few.
        if leaderless > 10, let node = runningNodes.filter({ !$0.status.service.isFenced }).randomPick(&operatorDice) {
            takeOver(at: node, isForced: true)
        }
        at(.seconds(3)) { [unowned self] in restoreSites(leaderless: isLed ? 0 : leaderless + 1) }
    }

    // MARK: Checks

    func checkMove(to members: [MemberRecord]) {
        let voters: Int = members.count { !$0.isLearner }
        if sites.isComplete, voters < limits.founders { violate(.state, "a move has left \(voters) voters of \(limits.founders)") }
    }

    /// Log Matching (Raft §5.3) holds across the histories too, or a member could take another site's entries for its own.
    func checkForked(_ entry: Entry, _ hash: UInt64, _ node: Node) {
        guard sites.entries.updateValue(hash, forKey: LogPosition(index: entry.index, term: entry.term)) ?? hash != hash else { return }
        violate(.logMatching, "\(node.name) applies another entry \(entry.index) of term \(entry.term) than a member before")
    }

    func noteContact(_ message: Message, _ node: Node) {
        guard let takeover = message.greeting?.takeovers.last(where: \.confirmed), takeover.shutOut.contains(node.memberID.rawValue),
            takeover.revision > node.status.takeover?.revision ?? 0, !node.status.members.isEmpty
        else { return }
        node.isToldOfTakeover = true
    }
}
