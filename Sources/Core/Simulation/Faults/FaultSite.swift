/// Where a process may end. Sites are named by position and counted for coverage. Each lies between two effects that are visible
/// outside (a write, a sync, a name, a message, an answer); there the process may be killed or its machine may lose power.
package enum FaultSite: Int, CaseIterable, Sendable {
    // The replica's thread.
    case turnBeforeEffects, turnAfterMessages, turnAfterLog, turnAfterBackground
    // The log thread.
    case walBeforeWrite, walBeforeSync, walAfterSync, walAfterHeldMessages
    case cutBeforeTruncate, cutAfterTruncate, cutBeforeRename, cutAfterRename
    case snapshotBeforeFile, snapshotAfterTemporaryFile, snapshotAfterSnapFile, snapshotAfterRecord, snapshotAfterPurge
    // The background thread.
    case commitBefore, commitAfter, commitAfterSync, jobSlice, jobAfterLastSlice
    case installBefore, installAfterImport, installAfterSwap
    // The start.
    case startAfterRepair, startAfterZeroing, startAfterCreation

    package var name: String { "\(self)" }
}

/// How a process ends.
package enum Stop: Error, Equatable {
    /// By a kill or a power loss at a fault site.
    case crash
    /// No space left on the device.
    case diskFull
    /// By its own decision, with the reason.
    case failure(String)
}
