import EtcdBase

/// Where backups are kept. Holds verified ones only. For one thread.
protocol BackupStorage: AnyObject {
    /// For log lines.
    var place: String { get }
    /// Makes what is needed to store the first backup.
    func prepare() throws(BackupFailure)
    /// All backups, the oldest first.
    func list() throws(BackupFailure) -> [Backup]
    /// Takes the file at `path`, which may be gone afterwards. The backup appears complete and durable, or not at all.
    func store(_ path: String, as backup: Backup) throws(BackupFailure)
    func remove(_ backup: Backup) throws(BackupFailure)
    /// All of it is in the file and durable on return.
    func fetch(_ backup: Backup, into copy: BackupCopy) throws(BackupFailure)

    /// All that is stored, with one listing of a bucket.
    func catalogue() throws(BackupFailure) -> Catalogue
    /// All files of changes, in any order.
    func listChanges() throws(BackupFailure) -> [ChangeFile]
    /// The file appears complete and durable, or not at all. Other threads may use the same place meanwhile.
    func store(_ bytes: [UInt8], as file: ChangeFile) throws(BackupFailure)
    func read(_ file: ChangeFile) throws(BackupFailure) -> Bytes
    /// It is no error if the file is gone.
    func remove(_ file: ChangeFile) throws(BackupFailure)

    /// `reason` is the file's content, for people.
    func store(_ mark: HistoryBreak, reason: String) throws(BackupFailure)
    func remove(_ mark: HistoryBreak) throws(BackupFailure)
}
