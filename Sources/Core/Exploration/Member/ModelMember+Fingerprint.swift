import EtcdBase
import Raft

extension ModelMember {
    /// Nil in a build whose node does not describe its state.
    var fingerprint: UInt64? {
        #if DEBUG || PLANTED_BUGS
            var hasher: StateHasher = StateHasher()
            node.describeState(numbers: { hasher.add($0) }, flags: { hasher.add(flags: $0) }, value: { hasher.add(reflecting: $0) })
            hasher.add([node.id.rawValue, heard.rawValue, starts, readsBegun, isUp ? 1 : 0])
            hasher.add(entries: entries)
            hasher.add(store: store)
            hasher.add(store: offered)
            hasher.add(clients: clients)
            addDisk(to: &hasher)
            return hasher.value
        #else
            return nil
        #endif
    }

    /// The numbers of writes are left out. It matters only for how many of them a message waits.
    private func addDisk(to hasher: inout StateHasher) {
        hasher.add([disk.base.index.rawValue, disk.base.term.rawValue, UInt64(writes.count), UInt64(outbox.count)])
        hasher.add(hardState: disk.hardState)
        hasher.add(entries: disk.entries)
        hasher.add(store: disk.store)
        for write in writes {
            hasher.add(hardState: write.header.hardState ?? HardState())
            hasher.add(entries: write.entries)
            hasher.add(store: write.snapshot)
        }
        for (packet, after) in outbox { hasher.add([packet.fingerprint, UInt64(writes.count { $0.header.number <= after })]) }
    }
}

extension ModelPacket {
    var fingerprint: UInt64 {
        var hasher: StateHasher = StateHasher()
        hasher.add([UInt64(message.kind.rawValue), message.from.rawValue, message.to.rawValue, message.term.rawValue, message.logTerm.rawValue])
        hasher.add([message.index.rawValue, message.commit.rawValue, message.rejectHint.rawValue, message.reject ? 1 : 0])
        hasher.add(entries: message.entries)
        hasher.add(message.context)
        hasher.add(reflecting: message.detail == .none ? nil : message.detail)
        hasher.add(store: store)
        return hasher.value
    }
}

extension StateHasher {
    fileprivate mutating func add(hardState: HardState) { add([hardState.term.rawValue, hardState.vote.rawValue, hardState.commit.rawValue]) }

    fileprivate mutating func add(entries: [Entry]) {
        add(count: entries.count)
        for entry in entries {
            add([entry.index.rawValue, entry.term.rawValue, UInt64(entry.kind.rawValue)])
            add(entry.data)
        }
    }

    fileprivate mutating func add(store: ModelStore?) {
        guard let store else { return add(count: 0) }
        add([store.applied.index.rawValue, store.applied.term.rawValue, store.lastChange.rawValue, store.newcomer.rawValue])
        add(store.confState.voters.map(\.rawValue))
        add(store.confState.votersOutgoing.map(\.rawValue))
        add(store.confState.learners.map(\.rawValue))
        add([UInt64(store.writes.count), UInt64(store.takeovers.count)])
        for write in store.writes { add(write) }
        for takeover in store.takeovers {
            add([takeover.position.index.rawValue, takeover.position.term.rawValue, takeover.isConfirmed ? 1 : 0])
            add(takeover.voters.map(\.rawValue))
        }
    }

    fileprivate mutating func add(clients: ModelClients) {
        add([UInt64(clients.held.count), UInt64(clients.flights.count), UInt64(clients.reads.count)])
        for data in clients.held { add(data) }
        for flight in clients.flights {
            add(flight.data)
            add([flight.term.rawValue, flight.after?.rawValue ?? .max])
        }
        for read in clients.reads { add([read.context, read.index.rawValue]) }
    }
}
