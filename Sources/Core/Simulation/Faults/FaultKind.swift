/// The faults that can occur in a run; the names appear in reports.
package enum FaultKind: Int, CaseIterable, Sendable {
    case messageDropped, messageDuplicated, messageDelayed, partition, oneWayPartition, isolation, brokenClientLink
    case snapshotTransferFailed, callFailed
    case kill, powerLoss, crashAtSite, pause, clockJump, clockDrift
    case slowDisk, stalledDisk, fullDisk, lowDisk, failedSync, bitFlip
    case memberAdded, memberPromoted, memberRemoved, memberReplaced, leaderMoved
    case intrusion, mismatchedRestore, portClosed, spareUsed, secondVoterMissing
    case sitesCut, siteLost, siteMoved, takeover, rejoin

    package var name: String { "\(self)" }
}
