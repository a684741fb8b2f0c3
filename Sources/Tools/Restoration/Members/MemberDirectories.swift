import DataFiles
import EtcdBase
import EtcdSystem
import Membership
import Offline
import StateMachine
import Storage

/// The data directories of a cluster's members, as the folders of one root that have the members' names.
package struct MemberDirectories {
    package let root: String
    /// Those of the members that have a folder.
    package let names: [String]
    /// Of the files that a restore makes. Nil: they stay with the user of this process.
    let owner: FileOwner?
    /// `root` is itself the data directory of the only member.
    private(set) var isSingle: Bool = false
    /// No member has its log elsewhere, so that a directory without one has lost it.
    package var holdTheirLogs = false

    /// `founders` need a folder, `others` may have one. Existing data says who the members' user is; without any, `owner` does.
    package init(_ root: String, founders: [String], others: [String], owner: FileOwner?) throws(ToolError) {
        if let missing = founders.first(where: { (try? Files.kind("\(root)/\($0)")) != .directory }) {
            throw ToolError("there is no folder \(root)/\(missing): make it, or mount the data directory of \(missing) there")
        }
        self.root = root
        names = founders + others.filter { (try? Files.kind("\(root)/\($0)")) == .directory }
        self.owner = names.lazy.compactMap { FileOwner(of: DataPaths("\(root)/\($0)").member) }.first ?? owner
    }

    /// For one member of a cluster whose other members are on other machines.
    package init(dataDirectory: String, name: String, owner: FileOwner?) throws(ToolError) {
        guard (try? Files.kind(dataDirectory)) == .directory else {
            throw ToolError("there is no folder \(dataDirectory): mount the data directory of \(name) there")
        }
        root = dataDirectory
        names = [name]
        isSingle = true
        self.owner = FileOwner(of: DataPaths(dataDirectory).member) ?? owner
    }

    package var hasData: Bool { names.contains { (try? Files.kind(paths($0).member)) != nil } }

    /// Whose log is in the member's folder; nil without one. The member may be running.
    package func owner(ofLog name: String) -> (member: MemberID, cluster: ClusterID)? {
        guard let log = try? LogSurvey(paths(name).log, from: LogIndex(.max)), log.member != .zero else { return nil }
        return (log.member, log.cluster)
    }

    /// Whether `directory` is the data directory of one of the members.
    package func contains(directory: String) -> Bool { names.contains { Files.stamp(path($0)) == Files.stamp(directory) } }

    /// The members that the most advanced log lists. Nil if no log lists a member.
    var newestMembers: [MemberRecord]? {
        // A restore must also work if a log is lost or damaged.
        let logs = names.compactMap { try? FoundLog(paths($0).inspectLog(acceptsLoss: false)) }
        return logs.filter { !$0.members.isEmpty }.max { $0.state.commit < $1.state.commit }?.members
    }

    func paths(_ name: String) -> DataPaths { DataPaths(path(name)) }
    package func path(_ name: String) -> String { isSingle ? root : "\(root)/\(name)" }

    /// Whether a snapshot with this origin shows a state that these members have gone through.
    func knows(origin: UInt64) -> Bool {
        names.contains { name in
            let known = (try? Files.read(paths(name).incarnationsFile, bytesMax: 1 << 20).string).flatMap { Incarnations(text: $0) }
            return DataDirectory.incarnation(inMember: paths(name).member) == origin || known?.contains(number: origin) == true
        }
    }
}
