import EtcdSystem

/// Why there is no backup, in words that say what to do.
struct BackupFailure: Error, CustomStringConvertible {
    /// What an operator has to look at. The label of the metric.
    enum Reason: String, CaseIterable, Sendable {
        /// No member answers, or the download broke.
        case cluster
        /// User, password or permission.
        case login
        /// The disk is full.
        case space
        /// The folder or bucket, or the files in the work directory.
        case storage
        /// What was downloaded is damaged, or is not what the cluster holds.
        case verification
    }

    var reason: Reason
    var description: String
    /// The object is in an archive storage class, such as Glacier, and cannot be read at present.
    var isArchived: Bool = false

    /// The description, unless the failure ends when the cluster is reachable again.
    var fault: String? { reason == .cluster ? nil : description }

    init(_ reason: Reason, _ description: String) {
        self.reason = reason
        self.description = description
    }

    init(_ error: FileError) { self.init(error.isDiskFull ? .space : .storage, error.description) }

    static func reporting<R>(_ body: () throws(FileError) -> R) throws(BackupFailure) -> R {
        do throws(FileError) { return try body() } catch { throw BackupFailure(error) }
    }
}
