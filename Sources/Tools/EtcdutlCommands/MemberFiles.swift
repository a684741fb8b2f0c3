import DataFiles
import EtcdBase
import EtcdSystem
import EtcdWire
import Offline
import Storage
import StoreV2

/// The files of a member, ours or a Go one, for tools that read them and change nothing. The member may run, unless it is locked.
package struct MemberFiles {
    let paths: DataPaths
    package var log: String { paths.log }

    /// `log`: empty for the place inside the data directory.
    package init(_ directory: String, log: String) throws(ToolError) {
        paths = DataPaths(directory, log: log)
        do throws(WALFileError) { if try WALReader.exists(self.log) { return } } catch { throw ToolError("\(error)") }
        throw ToolError("there is no log in \(self.log): \(directory) is not the data directory of a member, or its log is elsewhere (--wal-dir)")
    }

    /// Our database. A Go member has none.
    package var database: String? { paths.currentDatabase == paths.database ? paths.database : nil }

    /// Keeps a member from running as long as the result lives. Nil if it runs already.
    func lockIfStopped() -> FileDescriptor? {
        do throws(FileError) {
            guard let newest = try Files.list(log).compactMap({ WALSegmentName(fileName: $0) }).max() else { return nil }
            let segment = try FileDescriptor("\(log)/\(newest)", .write)
            if try segment.lockExclusively() { return segment }
        } catch {}
        return nil
    }

    /// The newest `.snap` file, and the log after it.
    package func readLog() throws(ToolError) -> WALReader.Recovered {
        var attemptsLeft = 5
        while true {
            do throws(WALFileError) {
                return try WALReader.recover(log, snapshots: paths.snapshots, use: .inspection) { notice in
                    Logger.tool.warn("write-ahead log", ["notice": .string(notice)])
                }
            } catch {
                // A running member may be writing the last record, or removing a segment that it no longer needs.
                attemptsLeft -= 1
                if attemptsLeft == 0 { throw ToolError("\(error)") }
            }
        }
    }

    /// The v2 store of a `.snap` file; an empty one if there is none.
    package static func v2Store(_ snapshot: RaftSnapshot?) throws(ToolError) -> V2Store {
        let text = snapshot?.data ?? Bytes()
        do throws(JSONError) { return try V2Store(snapshot: text.span) } catch {
            throw ToolError("the v2 store in \(snapshot?.name.description ?? "") cannot be read: \(error)")
        }
    }
}
