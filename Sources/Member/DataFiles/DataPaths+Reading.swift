import EtcdBase
import EtcdSystem
import Storage

/// Reads a data directory without locking or changing it.
extension DataPaths {
    package var snapshots: SnapFiles { SnapFiles(snap) }

    package func contents() throws -> DataContents {
        let files = try Files.kind(snap) == nil ? [] : try Files.list(snap).map { "\(snap)/\($0)" }
        var contents = DataContents()
        contents.hasLog = try WALReader.exists(log)
        contents.hasOwnDatabase = files.contains(database)
        contents.hasGoDatabase = files.contains(goDatabase)
        contents.hasFilesInSnap = !files.isEmpty
        return contents
    }

    /// The path of the database that has the member's data. Nil if there is none.
    package var currentDatabase: String? { DatabaseChoice.current(in: snap, log: log) }

    /// The text that says with which data the member's cluster began. Nil if there is none.
    package func readOrigin() throws(FileError) -> String? {
        try Files.kind(originFile) == nil ? nil : try Files.read(originFile, bytesMax: 256).string
    }

    /// `acceptsLoss`: the log may end before its `SyncedEnd`.
    package func inspectLog(acceptsLoss: Bool = true) throws(WALFileError) -> WALReader.Recovered {
        try WALReader.recover(log, snapshots: snapshots, use: .inspection, acceptsLoss: acceptsLoss) { _ in }
    }
}
