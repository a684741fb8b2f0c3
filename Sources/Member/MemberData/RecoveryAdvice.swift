import CommandLine
import EtcdBase
import EtcdSystem
import MemberFlags
import Service

/// The commands that make a new cluster, with this member's names and paths filled in. All of them keep its files.
package struct RecoveryAdvice {
    let flags: EtcdConfiguration

    package init(flags: EtcdConfiguration) {
        self.flags = flags
    }

    func restore(_ source: String) -> String {
        let urls: [String] = flags.advertisePeerURLs.map(\.text)
        let cluster: String = urls.map { "\(flags.name)=\($0)" }.joined(separator: ",")
        // The log in the old directory does not continue the restored data.
        let places: String = "--data-dir \(Self.word(flags.dataDirectory)).new" + (flags.walDirectory.map { " --wal-dir \(Self.word($0)).new" } ?? "")
        return "etcdutl snapshot restore \(source) \(places) --name \(Self.word(flags.name)) --initial-cluster \(Self.word(cluster)) "
            + "--initial-advertise-peer-urls \(Self.word(urls.joined(separator: ","))); then start with \(places)"
    }

    var salvage: String {
        "etcdutl snapshot salvage FILE --data-dir \(Self.word(flags.dataDirectory))\(log("wal-dir")) saves what is intact, and FILE is then the backup"
    }

    /// Adds the way for the last copy of the data to a refusal that advises a replacement.
    func completing(_ error: StartError) -> StartError {
        guard Array(error.description.utf8).contains(Array(Advice.replaceMember.utf8)),
            [flags.paths.database, flags.paths.goDatabase].contains(where: { Files.stamp($0) != nil })
        else { return error }
        return StartError(
            error.description + (error.description.hasSuffix(".") ? "" : ".")
                + " Without other members and without a backup, recover from this member's database and what is left of its log: "
                + restoreFromOwnData)
    }

    /// `etcd-admin` manages the members of our Compose files and of a cluster that `init` has founded, unless their log is in another directory.
    private var restoreFromOwnData: String {
        let admin: String? = ComposeEnvironment()?.adminCommand ?? (flags.credentials == nil ? nil : "etcd-admin")
        guard let admin, flags.walDirectory == nil else { return restore(Self.word(flags.dataDirectory) + log("from-wal-dir")) }
        return "\(admin) restore --keep-members /members/\(Self.word(flags.name))"
    }

    /// In a cluster of our Compose files, adds the command that replaces this member to a refusal that advises a replacement.
    package func addingComposeCommand(to refusal: String) -> String {
        let phrases: [String] = [Advice.replaceMember, Advice.startAsPrinted]
        let advisesReplacement: Bool = phrases.contains { Array(refusal.utf8).contains(Array($0.utf8)) }
        guard advisesReplacement, let admin = ComposeEnvironment()?.adminCommand else { return refusal }
        return "\(refusal). With Compose, one command replaces the member: \(admin) restore-member \(Self.word(flags.name))"
    }

    private func log(_ flag: String) -> String {
        guard let path = flags.walDirectory, (try? Files.list(path))?.contains(where: { $0.hasSuffix(".wal") }) == true else { return "" }
        return " --\(flag) \(Self.word(path))"
    }

    /// For a shell, and without slashes at the end.
    static func word(_ text: String) -> String {
        let word: String = String(text.reversed().drop { $0 == "/" }.reversed())
        guard word.contains(where: { !$0.isLetter && !$0.isNumber && !"/._-:=,+@".contains($0) }) else { return word }
        return "'" + word.map { $0 == "'" ? "'\\''" : String($0) }.joined() + "'"
    }
}
