import EtcdBase
import EtcdWire

/// What `HistoryWatch` asks the member to do.
package enum HistoryDecision: Equatable {
    /// An error for the log.
    case report(String)
    case store(HistoryChange)
    /// The member must exit for this reason.
    case exit(String)
    /// The member was removed from its cluster, and stops.
    case stop
}

/// A change of what the member stores about histories. `SiteTracking.apply` makes it.
package enum HistoryChange: Equatable {
    case record(HistoryRecord)
    /// Fences the member for good. Its writes after `sharedRevision` may exist nowhere else.
    case fence(reason: String, by: [Sitepb.Rival], sharedRevision: Int64)
    /// Fences the member for as long as the recovery at that member's address answers.
    case supersede(at: MemberID, by: [Sitepb.Rival], sharedRevision: Int64)
    /// Ends the fence of `supersede`, if there is one.
    case liftFence
    /// Ends any fence, because the operator keeps this member's data.
    case overrule([Sitepb.Rival])
}
