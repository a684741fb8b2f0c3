import DataFiles
import EtcdBase
import EtcdSystem
import Offline
import Storage

/// The data directory of a member that does not run. It stays locked as long as this value lives: no member can start meanwhile.
package struct StoppedMember {
    package let directory: DataDirectory
    /// The file of the database.
    package let database: String

    /// `log`: empty for the place inside the data directory.
    package init(_ path: String, log: String = "", timeout: Interval) throws(ToolError) {
        let paths = DataPaths(path, log: log)
        database = paths.database
        func isFile(_ path: String) throws(ToolError) -> Bool { try reported { try Files.kind(path) == .file } }
        guard try isFile(database), paths.currentDatabase ?? database == database else {
            if try isFile(paths.goDatabase) {
                throw ToolError("\(path) is the data directory of a Go etcd; use the etcdutl that came with it")
            }
            throw ToolError("there is no database \(database): \(path) is not the data directory of a member")
        }
        directory = try Self.lock(path, log: log, timeout: timeout)
    }

    /// Only takes the lock, for a directory on which no member would start.
    package static func keepStopped(_ path: String, timeout: Interval) throws(ToolError) -> FileDescriptor {
        let limit: Instant = timeout > .zero ? Clock.now + timeout : .distantFuture
        let layout: String = DataPaths(path).layoutFile
        repeat {
            do throws(FileError) {
                let file: FileDescriptor = try FileDescriptor(layout, [.write, .create])
                if try file.lockExclusively() { return file }
            } catch { throw ToolError("\(error)") }
            Waker().park(until: Clock.now + .milliseconds(100))
        } while Clock.now < limit
        throw ToolError("\(DataDirectoryError.locked(layout))")
    }

    private static func lock(_ path: String, log: String, timeout: Interval) throws(ToolError) -> DataDirectory {
        let limit = timeout > .zero ? Clock.now + timeout : .distantFuture
        let waker = Waker()
        while true {
            do throws(DataDirectoryError) { return try DataDirectory.open(path, log: log) } catch {
                guard case .locked = error, Clock.now < limit else { throw ToolError("\(error)") }
            }
            waker.park(until: Clock.now + .milliseconds(100))
        }
    }

    /// The database, with address space for twice its size.
    package func openDatabase() throws(ToolError) -> Backend {
        do {
            return try Backend(try Engine.open(path: database, mapBytes: Engine.mapBytes(forFileOf: try FileDescriptor(database).size())))
        } catch { throw ToolError("\(error)") }
    }
}
