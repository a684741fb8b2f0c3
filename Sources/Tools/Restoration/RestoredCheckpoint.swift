import CommandLine
import DataFiles
import EtcdBase
import EtcdSystem
import MemberFlags
import Offline
import Storage
import TextFormats

/// `--keep-bbolt` for a restore: writes `member/snap/db` beside the restored database, as a member with that setting would.
package enum RestoredCheckpoint {
    private static let variable: String = "ETCD_KEEP_BBOLT"

    /// Nil if no file is wanted. The flag takes precedence over the member's variable, and that variable over the default of the compat image.
    package static func purpose(flag: Bool? = nil) throws(ToolError) -> BboltPurpose? {
        if let flag { return flag ? .rollback : nil }
        let text: String = ProcessEnvironment.all.last { $0.name == variable }?.value ?? ""
        if text.isEmpty { return EtcdInvocation.isInCompatImage ? .fileOnly : nil }
        do throws(GoTextError) { return try GoText.bool(text) ? .rollback : nil } catch {
            throw ToolError("\(variable) is \(GoText.quote(text)); set it to true or false, or unset it")
        }
    }

    /// Removes the files that `write` creates besides the checkpoint.
    static func removeCompanions(in paths: DataPaths) throws(FileError) {
        for file in [paths.incarnationFile, paths.keepBboltFile] { try Files.removeTree(file) }
    }

    /// Unless the file `isRequired`, it is left out where the member would not keep it either.
    static func write(_ store: BackendWriter, for purpose: BboltPurpose, isRequired: Bool, inMember member: String) throws {
        let paths = DataPaths(member: member)
        try Files.replace(paths.keepBboltFile, with: Bytes(purpose.rawValue))
        guard try purpose == .fileOnly || !store.hasV2KeysWithoutPlace() else {
            guard isRequired else { return }
            throw ToolError(
                "--keep-bbolt (or \(variable)) cannot write member/snap/db, because the snapshot has keys of the v2 API, which upstream etcd "
                    + "lacks from 3.6 on. Nothing was restored. Restore with --keep-bbolt=false. To return to upstream etcd afterwards, start "
                    + "etcd-swift on the restored directory, and follow docs/guide/upgrades.md#back-to-etcd")
        }
        // A member continues only a checkpoint that has the number of its own directory.
        let incarnation: UInt64 = try DataDirectory.takeIncarnation(paths.incarnationFile)
        try BoltCheckpoint.create(paths.goDatabase).commit(store, mark: incarnation)
        try Files.syncDirectory(paths.snap)
    }
}
