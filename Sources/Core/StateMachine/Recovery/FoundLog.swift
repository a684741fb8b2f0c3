import EtcdBase
import Membership
import Raft
import Storage

/// The log that a member starts with: its founding entries if it is new, otherwise its log after its newest `.snap` file.
package struct FoundLog: Sendable {
    /// The paths of the log and the database, for messages.
    package struct Places: Sendable {
        package var database: String
        package var log: String

        package init(database: String, log: String) {
            self.database = database
            self.log = log
        }
    }

    /// The `.snap` file after which the log begins. Nil if it begins at index 0.
    package var snapshot: RaftSnapshot?
    /// The entries after `snapshot`, without a gap.
    package var entries: [Entry]
    package var state: HardState
    package var memberID: MemberID
    package var clusterID: ClusterID
    /// The members of a running cluster that this one joins. It connects to them until the log has named them.
    package var remotes: [MemberRecord]
    /// What binds a member that has lost its database (`withoutDatabase`).
    package internal(set) var retained: RetainedLog?

    package init(
        snapshot: RaftSnapshot? = nil, entries: [Entry] = [], state: HardState = HardState(), memberID: MemberID,
        clusterID: ClusterID, remotes: [MemberRecord] = []
    ) {
        self.snapshot = snapshot
        self.entries = entries
        self.state = state
        self.memberID = memberID
        self.clusterID = clusterID
        self.remotes = remotes
    }

    /// A founding member's log (formats.md §2.7). Every founder writes the same entries.
    package init(founders: [MemberRecord], me: MemberID) {
        let founders = founders.ordered { $0.id < $1.id }
        let entries = founders.enumerated().map { position, member in
            let change = ConfigurationChange([.init(.addVoter, member.id)], context: Bytes(member.json))
            return Entry(
                term: Term(1), index: LogIndex(UInt64(position + 1)), kind: .configurationChange, data: change.encodedV1())
        }
        self.init(
            entries: entries, state: HardState(term: Term(1), vote: .zero, commit: LogIndex(UInt64(entries.count))), memberID: me,
            clusterID: Identity.cluster(founders: founders.map(\.id)))
    }

    package var base: LogPosition { LogPosition(index: snapshot?.index ?? .zero, term: snapshot?.term ?? .zero) }

    /// Whether the database ends before the log begins. Then the process ended before it had installed the leader's database that came
    /// with the `.snap` file (`<hex16 of the index>.snap.db`). That database is to be imported first.
    package func awaitsInstallation(databaseAt consistentIndex: LogIndex) -> Bool { consistentIndex < base.index }

    /// Throws if the database holds the effect of entries that this log lacks.
    package func checkCovers(databaseAt consistentIndex: LogIndex, _ places: Places) throws(RecoveryError) {
        let lastIndex = entries.last?.index ?? base.index
        guard consistentIndex <= lastIndex else {
            throw RecoveryError(
                "the log in \(places.log) ends at index \(lastIndex), but the database holds the effect of \(consistentIndex): "
                    + "acknowledged entries are missing from the log, or it is another member's. Check --wal-dir. " + Advice.replaceMember)
        }
    }
}
