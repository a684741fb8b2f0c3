import EtcdSystem
import MemberFlags
import Offline

/// The credentials of the one member of a machine, which `etcd-admin init` and `join` put in place together with its data.
extension DataReplacement {
    /// Where they are built.
    package var stagedCredentials: String { MachineCredentials.path(in: staging(names[0])) }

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
