/// What came of a committed request.
package struct AppliedRequest {
    package enum Result {
        /// The answer was written.
        case answered
        /// As `answered`, but the client wants to wait until the rows up to this revision have left the database.
        case answeredAfterCompaction(Int64)
        /// There is no answer, and usually no effect: a write that exceeds the quota has its effect and fails.
        case failed(CallError)
    }

    /// What the rest of the replica has to react to.
    package struct Notices: OptionSet, Sendable {
        package let rawValue: UInt8

        package init(rawValue: UInt8) { self.rawValue = rawValue }

        /// The write was the first to exceed the quota: this member has to raise the alarm.
        package static let exceededQuota = Notices(rawValue: 1)
        /// An alarm was raised or ended.
        package static let alarmChanged = Notices(rawValue: 2)
        /// The cluster knows this member's name and client URLs.
        package static let announced = Notices(rawValue: 4)
        package static let clusterVersionSet = Notices(rawValue: 8)
        /// Another member has named a site for the first time. It may have run an earlier release, which did not store this member's.
        package static let siteLearnt: Notices = Notices(rawValue: 16)
        /// A transaction has failed in a way that upstream etcd may not repeat when it replays the entry.
        package static let unsafeToReplay: Notices = Notices(rawValue: 32)
        /// The request's encoding is ambiguous (`CommittedRequest.isAmbiguous`).
        package static let ambiguous: Notices = Notices(rawValue: 64)
    }

    package var result: Result
    package var notices: Notices
}
