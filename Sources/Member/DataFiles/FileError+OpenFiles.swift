import EtcdSystem
import Glibc

extension FileError {
    /// Windows and SMB shares refuse to rename a directory while a file in it is open. The caller closes its files, and tries again.
    package var mayComeFromOpenFile: Bool { [EACCES, EPERM, EBUSY].contains(code) }
}
