import CommandLine
import EtcdBase
import KeyTools
import MemberFlags
import TextFormats

/// `etcd-admin add-names` and `remove-names`: further hosts in the members' certificates.
enum NameCommands {
    static var add: Command {
        Command(
            "add-names <name>...", "Let clients reach the members by further host names or IP addresses, without a restart",
            text: """
                Each name, such as a load balancer's, goes into the certificates of all members. MEMBER=IP is a further address of one
                member, as in a second network, and that member also listens there. All members must be running.
                """, examples: "etcd-admin add-names etcd.example.com 10.0.0.100\netcd-admin add-names m1=192.168.0.1 m2=192.168.0.2"
        ) { invocation throws(ExitError) in try change(invocation, adds: true) }
    }

    static var remove: Command {
        Command("remove-names <name>...", "Undo add-names for these names", examples: "etcd-admin remove-names 10.0.0.100") {
            invocation throws(ExitError) in try change(invocation, adds: false)
        }
    }

    private static func change(_ invocation: Invocation, adds: Bool) throws(ExitError) {
        let words = invocation.arguments.flatMap { $0.split(separator: ",") }.map(String.init)
        guard (1...FurtherName.countMax).contains(words.count) else {
            throw .arguments("give 1 to \(FurtherName.countMax) host names or IP addresses, as in: add-names etcd.example.com 10.0.0.100")
        }
        let names = try usage { () throws(UsageError) in try words.map(FurtherName.init) }
        let admin = try AdminContext(invocation)
        let (machine, credentials) = try Machine.withCredentials(admin, for: adds ? "add-names" : "remove-names")
        let present = try withFiles(credentials.authorities).names
        let members = try MemberRound(admin, machine, credentials, for: "a change of names")
        if adds { try check(names, beside: present, members) }
        let hasChanged: Bool
        do throws(ExitError) { hasChanged = try members.send(.names, "\(adds ? "add" : "remove"): \(names.text)\n") } catch {
            // The members that have taken the names give them back.
            if adds { _ = try? members.send(.names, "remove: \(names.filter { !present.contains($0) }.text)\n") }
            throw error
        }
        guard hasChanged || adds else {
            throw .refusal("the cluster has none of these names. It has \(present.isEmpty ? "no further name" : present.text)")
        }
        let now = try withFiles(credentials.authorities).names
        Terminal.print("\(members.labels) now have \(now.isEmpty ? "no further name" : "these further names: " + now.text)\n")
    }

    private static func check(_ names: [FurtherName], beside present: [FurtherName], _ members: MemberRound) throws(ExitError) {
        if let unknown = names.compactMap(\.member).first(where: { !members.recipients.map(\.label).contains($0) }) {
            throw .refusal("the cluster has no member \(GoText.quote(unknown)), only \(members.labels)")
        }
        guard Set(present + names).count <= FurtherName.countMax else {
            throw .refusal("a cluster can have \(FurtherName.countMax) further names. Remove some, or use a wildcard such as *.example.com")
        }
    }
}
