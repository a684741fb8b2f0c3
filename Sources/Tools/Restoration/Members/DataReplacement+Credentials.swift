import EtcdBase
import EtcdSystem
import MemberFlags
import Offline

/// The credentials of the one member of a machine, which `etcd-admin init` and `join` put in place together with its data.
extension DataReplacement {
    /// Where they are built.
    package var stagedCredentials: String { MachineCredentials.path(in: staging(names[0])) }

    /// For a member that keeps its data, and has no credentials yet.
    package func addCredentials() throws(ToolError) {
        try reported {
            try directories.owner?.takeTree(stagedCredentials)
            try Files.rename(stagedCredentials, to: MachineCredentials.path(in: directories.path(names[0])))
            try Files.syncDirectory(directories.path(names[0]))
        }
    }

    /// Puts the credentials of the kept copy `source` in place, and keeps the present ones in the folder `kept`. Nothing changes if the present ones
    /// have come from those by rotations, because the other members have had the same rotations.
    func swapCredentials(of name: String, with source: String, keepingIn kept: String) throws {
        guard let earlier = try MachineCredentials(in: source) else { return }
        let target = MachineCredentials.path(in: directories.path(name))
        if let present = try? MachineCredentials(in: directories.path(name)) {
            let isSameMember = present.settings.name == earlier.settings.name
            if isSameMember, (try? present.authorities().continues(Files.read(earlier.authoritiesFile).array)) == true { return }
            // They are copied, because an interrupted command can only be repeated with credentials in place.
            if Files.stamp(MachineCredentials.path(in: kept)) == nil {
                try Self.copyTree(target, to: stagedCredentials)
                try directories.owner?.takeTree(stagedCredentials)
                try Files.rename(stagedCredentials, to: MachineCredentials.path(in: kept))
                try Files.syncDirectory(kept)
            }
            try Files.rename(target, to: stagedCredentials)
        }
        try Files.rename(earlier.path, to: target)
    }

    /// Like `commit`. Earlier credentials are kept with the earlier data. Returns nil if there was no data to keep.
    package func commitWithCredentials(keepingAs wanted: String?) throws(ToolError) -> String? {
        let target: String = MachineCredentials.path(in: directories.path(names[0]))
        let (earlier, hadData): (String, Bool) = (target + ".old", directories.hasData)
        try reported {
            try directories.owner?.takeTree(stagedCredentials)
            if Files.stamp(target) != nil {
                // After an interruption, that folder has the credentials which belong to the data.
                if Files.stamp(earlier) == nil { try Files.rename(target, to: earlier) } else { try Files.removeTree(target) }
            }
            try Files.rename(stagedCredentials, to: target)
        }
        let kept: String = try commit(keepingAs: wanted)
        try reported {
            if hadData, Files.stamp(earlier) != nil {
                try Files.rename(earlier, to: MachineCredentials.path(in: directories.keptEntry(names[0], kept)))
            }
            try Files.removeTree(earlier)
        }
        guard !directories.hasKeptData(names[0], kept) else { return kept }
        try directories.discard(kept)
        return nil
    }
}
