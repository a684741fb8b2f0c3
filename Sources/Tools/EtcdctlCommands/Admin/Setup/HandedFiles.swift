import CommandLine
import EtcdBase
import EtcdSystem
import Glibc
import KeyTools
import MemberFlags
import Offline
import Restoration

/// The files that commands leave in the current folder for the operator. They belong to the folder's owner, and nobody else can read the secret ones.
enum HandedFiles {
    static func write(_ text: String, to path: String, isSecret: Bool = true) throws(ExitError) {
        try offline { () throws(ToolError) in
            try reported { try Files.replace(path, with: Bytes(text)) }
            try FileOwner.giveToOwnerOfFolder(path)
        }
        // Applications run as other users.
        if !isSecret { _ = unsafe chmod(path, 0o644) }
    }

    static func makeFolder(_ path: String) throws(ExitError) {
        guard Files.stamp(path) == nil else { return }
        try withFiles { try Files.makeDirectory(path, permissions: 0o755) }
        try offline { () throws(ToolError) in try FileOwner.giveToOwnerOfFolder(path) }
    }

    /// Overwrites no file. Returns the path.
    static func writeBeside(_ text: String, as path: String) throws(ExitError) -> String {
        let unused = try withFiles { try Files.unusedName(path) }
        try write(text, to: unused)
        return unused
    }

    /// Overwrites only an earlier `ca.pem` of the same cluster. Returns the path.
    static func write(_ authorities: MachineAuthorities, as path: String = "ca.pem") throws(ExitError) -> String {
        let isOwn: Bool = (try? Files.read(path, bytesMax: 1 << 20).array).map(authorities.continues) ?? false
        let written = isOwn ? path : try withFiles { try Files.unusedName(path) }
        try write(authorities.certificatesText, to: written, isSecret: false)
        return written
    }
}
