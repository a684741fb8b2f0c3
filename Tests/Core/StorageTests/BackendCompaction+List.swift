import EtcdBase
import Storage

extension BackendCompaction {
    init(revision: Int64, previous: Int64, dropped: [Revision], keepsNothing: Bool) {
        self.init(revision: revision, previous: previous, dropped: PackedRevisions(dropped), keepsNothing: keepsNothing)
    }
}
