import EtcdBase
import EtcdWire

/// Reads the membership from the files of the v2 store under `/0` (formats.md §8). Changes that follow in the log are validated against it while
/// the log is replayed.
extension Membership {
    package init(clusterID: ClusterID, v2Files files: [(path: [UInt8], value: [UInt8])]) {
        self.init(clusterID: clusterID)
        let files = files.map { (path: String(decoding: $0.path, as: UTF8.self).split(separator: "/"), value: $0.value) }
        for file in files where file.path.count == 3 && file.path[1] == "removed_members" {
            if let id = UInt64(file.path[2], radix: 16) { remove(MemberID(id)) }
        }
        for file in files { take(file.value, at: file.path) }
    }

    private mutating func take(_ value: [UInt8], at path: [Substring]) {
        guard path.count == 4, path[1] == "members", let number = UInt64(path[2], radix: 16),
            let description = try? MemberDescription(json: value.rawSpan)
        else {
            if path == ["0", "version"] { version = Version(String(decoding: value, as: UTF8.self)) }
            return
        }
        let id = MemberID(number)
        var member = self[id] ?? MemberRecord(id: id, name: "", peerURLs: [])
        if path[3] == "raftAttributes" {
            member.peerURLs = description.peerURLs
            member.isLearner = description.isLearner
        } else if path[3] == "attributes" {
            member.name = description.name
            member.clientURLs = description.clientURLs
        }
        if !removed.contains(id) { add(member) }
    }
}
