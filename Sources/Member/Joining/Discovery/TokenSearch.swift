import CommandLine
import EtcdBase
import EtcdSystem
import MemberFlags

/// Finds the founding members through a token: this member registers, waits until there are as many as the token is for, and takes those
/// that came first.
///
/// Decides when to register, and who is meant by an entry. An entry of this member's own is that of an earlier start, which was interrupted:
/// it counts again, so that the same members can finish. (In etcd the token is lost then: 2076, 3268.) Whether a member has lost its data after
/// the cluster was founded is for the caller.
struct TokenSearch<Registry: FounderRegistry> {
    let flags: EtcdConfiguration
    /// This member's own, in hexadecimal.
    let id: String
    let registry: Registry
    let logger: Logger
    var report: (String) -> Void = { _ in }

    func run() throws(DiscoveryError) -> [EtcdConfiguration.Member] {
        let urls = flags.advertisePeerURLs.map(\.text).ordered()
        let me = FounderList.Entry(id: id, value: urls.map { "\(flags.name)=\($0)" }.joined(separator: ","))
        var shown: [FounderList.Entry] = []
        return try repeating { () throws(RegistryFailure) in try step(me, &shown) }
    }

    /// The members, without taking part: for a proxy.
    func watch() throws(DiscoveryError) -> [EtcdConfiguration.Member] {
        try repeating { () throws(RegistryFailure) in
            let list = try registry.read()
            guard list.entries.count < list.size else { return try members(Array(list.entries.prefix(list.size))) }
            try registry.waitForChange(after: list.index)
            registry.pause(.milliseconds(100))
            return nil
        }
    }

    /// Until `step` has found the members. A failure that may pass is followed by a pause.
    private func repeating(
        _ step: () throws(RegistryFailure) -> [EtcdConfiguration.Member]?
    ) throws(DiscoveryError) -> [EtcdConfiguration.Member] {
        var pause = Interval.seconds(1)
        while true {
            do throws(RegistryFailure) {
                if let members = try step() { return members }
                pause = .seconds(1)
            } catch {
                let reason: String
                switch error {
                case .passing(let text): reason = text
                case .final(let text): throw DiscoveryError(text)
                case .full(let text, let founders): throw DiscoveryError(text, founders: founders)
                }
                report("the discovery service does not answer")
                logger.warn(
                    "retry connecting to discovery service",
                    ["place": .string(registry.place), "reason": .string(reason), "backoff": .string(pause.text)])
                registry.pause(pause.jittered)
                pause = pause.backedOff(upTo: .seconds(30))
            }
        }
    }

    /// Nil: not all are there yet. `shown`: the founders that the log already names.
    func step(_ me: FounderList.Entry, _ shown: inout [FounderList.Entry]) throws(RegistryFailure) -> [EtcdConfiguration.Member]? {
        let list = try registry.read()
        let founders = Array(list.entries.prefix(list.size))
        let members = try members(founders)
        guard let position = founders.firstIndex(where: { $0.id == me.id }) else {
            guard founders.count < list.size else { throw .full(isFull(list), members) }
            if let twin = members.firstIndex(where: { $0.name == flags.name }) { throw .final(hasTwin(founders[twin])) }
            try registry.register(me)
            logger.info("registered at the discovery service", ["place": .string(registry.place), "id": .string(me.id), "entry": .string(me.value)])
            return nil
        }
        guard members[position].name == flags.name else { throw .final(isAnother(founders[position], me)) }
        guard founders.count == list.size else {
            report("\(founders.count) of \(list.size) members have registered")
            if founders != shown {
                logger.info(
                    "found peers from discovery server; waiting for more",
                    [
                        "place": .string(registry.place), "found-peers": .strings(founders.map(\.value)),
                        "needed-peers": .int(list.size - founders.count),
                    ])
                shown = founders
            }
            try registry.waitForChange(after: list.index)
            // A server may end every wait at once, with an old change or with none.
            registry.pause(.milliseconds(100))
            return nil
        }
        for (position, founder) in founders.enumerated() {
            guard let twin = members[..<position].firstIndex(where: { $0.name == members[position].name }) else { continue }
            throw .final(
                "discovery: found duplicate name \"\(members[position].name)\" at \(registry.place): \(founders[twin].value) (\(founders[twin].id)) "
                    + "and \(founder.value) (\(founder.id)); use a new token, and give each member a name of its own")
        }
        return members
    }

    private func members(_ founders: [FounderList.Entry]) throws(RegistryFailure) -> [EtcdConfiguration.Member] {
        var members: [EtcdConfiguration.Member] = []
        for founder in founders {
            let found: [EtcdConfiguration.Member]
            do throws(UsageError) { found = try EtcdConfiguration.members(founder.value, origin: founder.id) } catch {
                throw .final("discovery: invalid peer URL at \(registry.place): \(error.message); use a new token")
            }
            guard found.count == 1 else {
                throw .final(
                    "discovery: invalid peer URL at \(registry.place): \(founder.id) is \"\(founder.value)\", not one member; use a new token")
            }
            members.append(found[0])
        }
        return members
    }

    // MARK: Messages

    private func isFull(_ list: FounderList) -> String {
        "discovery: cluster is full: \(registry.place) is for \(list.size) members, and these came first: "
            + "\(list.entries.prefix(list.size).map(\.value).joined(separator: ", ")). To add this member to the cluster, run "
            + "etcdctl member add \(flags.name) --peer-urls=\(flags.advertisePeerURLs.map(\.text).joined(separator: ",")) and start it with "
            + "the --initial-cluster that was printed; for a new cluster use a new token"
    }

    private func hasTwin(_ twin: FounderList.Entry) -> String {
        "discovery: found duplicate name \"\(flags.name)\": \(registry.place) has it as \(twin.value) (\(twin.id)). Nothing was registered. If that is "
            + "another member, give this one a --name of its own. If it is an earlier start of this one, start it with those addresses as "
            + "--initial-advertise-peer-urls, or delete that entry"
    }

    private func isAnother(_ found: FounderList.Entry, _ me: FounderList.Entry) -> String {
        "discovery: found duplicate id \(me.id): \(registry.place) has it as \(found.value), and this member is \(me.value). If that is another member, "
            + "one of the two advertises wrong addresses; if it is an earlier start of this one, start it with that name again"
    }
}
