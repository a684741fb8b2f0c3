/// Whether the driver keeps a checkpoint on which upstream etcd can start (`--keep-bbolt`).
package enum BboltState: Sendable, Equatable {
    case off
    /// The driver keeps the file for scripts that look for it, and nobody has asked for a rollback.
    case fileOnly
    case kept
    case ended(reason: String)

    package var isKept: Bool { if case .kept = self { true } else { false } }
    package var hasFile: Bool { isKept || self == .fileOnly }
    package var isRollbackWanted: Bool { self != .off && self != .fileOnly }
}

/// What the driver knows of the room for a checkpoint.
package struct CheckpointSizes: Sendable, Equatable {
    /// An estimate of etcd's database once it has caught up with ours, and has done a scheduled compaction.
    let bytesAfterStart: Int64
    /// The checkpoint is given up when the disk has lost so much of its free space.
    let spareDiskBytes: Int64

    /// What bbolt may need for a write besides its bytes.
    package static let operationBytes: Int = 128

    package init(bytesAfterStart: Int64, spareDiskBytes: Int64) {
        self.bytesAfterStart = bytesAfterStart
        self.spareDiskBytes = spareDiskBytes
    }
}
