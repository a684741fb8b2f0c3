import DataFiles
import EtcdBase
import EtcdSystem
import Membership

/// The numbers of the other members' data directories, kept on disk. A member that returns with another number has lost its data
/// (`Incarnations`). Owned by the peer thread.
package final class KnownDirectories {
    private let path: String
    private var numbers: Incarnations
    package let files: RetriedFiles

    /// `directory`: `member` in the data directory.
    package init(_ directory: String, logger: Logger) {
        path = DataPaths(member: directory).incarnationsFile
        files = RetriedFiles(logger: logger)
        numbers = Self.load(path, logger)
    }

    /// An unreadable file refuses no member: the numbers are learnt again.
    private static func load(_ path: String, _ logger: Logger) -> Incarnations {
        do throws(FileError) {
            guard try Files.kind(path) != nil else { return Incarnations() }
            if let known = Incarnations(text: try Files.read(path, bytesMax: 1 << 20).string) { return known }
            logger.warn("the stored IDs of the other members' data directories are damaged and will be learnt again", ["path": .string(path)])
        } catch {
            logger.warn("the stored IDs of the other members' data directories cannot be read", ["error": .error(error)])
        }
        return Incarnations()
    }

    /// Why the member is refused, if it is.
    package func judge(_ id: MemberID, number: UInt64, isConfirmed: Bool = true, member: MemberRecord?) -> String? {
        switch numbers.judge(id, number: number, isConfirmed: isConfirmed, member: member) {
        case .known: return nil
        case .replaced(let reason): return reason
        case .new:
            save()
            return nil
        }
    }

    package func number(of id: MemberID) -> UInt64? { numbers.number(of: id) }

    /// The ids of removed members are never used again.
    package func forget(_ ids: Set<MemberID>) {
        if ids.filter({ numbers.forget($0) }).isEmpty { return }
        save()
    }

    private func save() { files.replace(path, with: numbers.text) }
}
