import EtcdBase
import EtcdSystem

/// The text that says with which data the member's cluster began, and what is left of a Go member.
extension DataDirectory {
    package var originFile: String { member + "/origin" }

    /// Nil if there is none.
    package func readOrigin() throws(FileError) -> String? {
        try Files.kind(originFile) == nil ? nil : try Files.read(originFile, bytesMax: 256).string
    }

    package func write(origin text: String) throws(FileError) { try Files.replace(originFile, with: Bytes(text + "\n")) }

    /// Where a Go member has its database.
    package var goDatabase: String { snap + "/db" }

    /// Where that is kept after a takeover. Under etcd's name, scripts would go on copying its outdated data.
    package var formerGoDatabase: String { snap + "/bbolt.before-takeover" }
}
