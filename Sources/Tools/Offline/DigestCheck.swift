import EtcdSystem
import Synchronization

/// The comparison of a snapshot with its digest, for a thread of its own. Other threads see how far it is and what it has found.
package final class DigestCheck: Sendable {
    private let path: String
    private let state = Mutex<(bytesRead: Int, fault: ToolError?)>((0, nil))
    private let isWanted = Atomic(true)

    /// Throws if there is no digest.
    package init(of input: borrowing SnapshotInput) throws(ToolError) {
        try SnapshotInput.checkHasDigest(input.bytes, path: input.path)
        path = input.path
    }

    package func run() {
        // The threads that import wait for each other again and again, and should not wait for this one too.
        Thread.setComputesLong(true)
        do throws(ToolError) {
            let input = try SnapshotInput(path)
            try input.checkDigest { bytes in
                state.withLock { $0.bytesRead = bytes }
                return isWanted.load(ordering: .relaxed)
            }
        } catch { state.withLock { $0.fault = error } }
    }

    /// The restore has failed for another reason.
    package func stop() { isWanted.store(false, ordering: .relaxed) }

    package var bytesRead: Int { state.withLock { $0.bytesRead } }

    /// Why the file cannot be restored; nil as long as nothing is known.
    package var fault: ToolError? { state.withLock { $0.fault } }
}
