import StateMachine
import Storage

extension FoundLog {
    package init(_ recovered: borrowing WALReader.Recovered) {
        self.init(
            snapshot: recovered.snapshot, entries: recovered.log.entries, state: recovered.log.state,
            memberID: recovered.log.metadata.memberID, clusterID: recovered.log.metadata.clusterID)
    }
}
