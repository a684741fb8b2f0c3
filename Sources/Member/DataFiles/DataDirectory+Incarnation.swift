import EtcdBase
import EtcdPlatform

extension DataDirectory {
    /// The number of the data directory whose folder `member` is at this path. It need not be locked. Nil if it has none that can be read.
    package static func incarnation(inMember member: String) -> UInt64? {
        (try? Files.read(member + "/incarnation", bytesMax: 64).string).flatMap { UInt64($0.prefix(16), radix: 16) }
    }
}
