import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdSystem
import EtcdWire
import KeyTools
import MemberFlags
import Offline
import Restoration
import TextFormats

/// `etcd-admin add-learner` and `promote`.
enum LearnerCommands {
    static var add: Command {
        Command(
            "add-learner <name>", "Add a member listed in --joiners, or this machine's member, to the cluster as a learner",
            text: "A member that waits with --join-when-added then joins automatically. Start any other member afterwards.",
            examples: "etcd-admin --joiners m4=http://10.0.0.4:2380 add-learner m4"
        ) { invocation throws(ExitError) in
            let admin = try AdminContext(invocation)
            let member = try admin.member(admin.argument("the member"))
            try checkIdentity(of: member, admin)
            let sentence = try admin.patiently("add \(member.name)") { client throws(ClientError) in
                if let listed = try client.memberList().find(member) {
                    return Array("\(member.name) is \(listed.isLearner ? "a learner" : "a voting member") already\n".utf8)
                }
                let added = try client.memberAdd(member.peerURLs.map(\.text), learner: true)
                return MemberCommand.sentence(added.member?.id ?? 0, "added to", added.header)
            }
            Terminal.print(sentence)
        }
    }

    static var promote: Command {
        Command(
            "promote <name>", "Promote a learner to a voter as soon as it has caught up", examples: "etcd-admin promote m4"
        ) { invocation throws(ExitError) in
            let admin = try AdminContext(invocation)
            let name = try admin.argument("the learner")
            let described = try? admin.member(name)
            if let described { try checkIdentity(of: described, admin) }
            if described == nil { try awaitName(name, admin) }
            let sentence = try admin.patiently("promote \(name)") { client throws(ClientError) -> [UInt8]? in
                let list = try client.memberList()
                guard let listed = described.flatMap(list.find) ?? list.members.first(where: { $0.name == name }) else { return nil }
                guard listed.isLearner else { return Array("\(name) is a voting member already\n".utf8) }
                return MemberCommand.sentence(listed.id, "promoted in", try client.memberPromote(listed.id).header)
            }
            guard let sentence else {
                throw ExitError(
                    ExitError.Status.error, "there is no learner \(GoText.quote(name)); add-learner adds a learner, which must then be started")
            }
            Terminal.print(sentence)
        }
    }

    /// A learner has no name before it has started, which may take a moment.
    private static func awaitName(_ name: String, _ admin: AdminContext) throws(ExitError) {
        let limit: Instant = Clock.now + admin.wait
        while Clock.now < limit {
            let members: [Etcdserverpb.Member] = try admin.members().members
            let mayBeStarting: Bool = members.contains { $0.isLearner && $0.name.isEmpty } && !members.contains { $0.name == name }
            guard mayBeStarting else { return }
            Waker().park(until: Clock.now + .milliseconds(250))
        }
    }

    /// A member with data starts as the one that it was, whatever is announced. Without `--data-dirs` that cannot be seen.
    private static func checkIdentity(of member: EtcdConfiguration.Member, _ admin: AdminContext) throws(ExitError) {
        let list: Etcdserverpb.MemberListResponse = try admin.members()
        if let listed = try admin.find(member, in: list), admin.machine?.isOwn(listed) == false {
            throw .refusal("the member at \(listed.peerURLs.joined(separator: ",")) is called \(member.name) too. Give this machine another name")
        }
        guard let directories = try? admin.directories(), let owner = directories.owner(ofLog: member.name) else { return }
        guard list.find(member)?.id != owner.member.rawValue || list.header?.clusterID != owner.cluster.rawValue else { return }
        throw ExitError(
            ExitError.Status.error,
            """
            \(member.name) has the data of member \(GoText.hex(owner.member.rawValue)), which is of an earlier cluster or was removed, and cannot join \
            with it. Nothing was changed.
            `restore-member \(member.name)` stops it, keeps that data aside, and adds it to this cluster. With Docker Compose:
                docker compose run --rm etcd-admin restore-member \(member.name)
                docker compose up --detach \(admin.machine == nil ? member.name : "etcd")
            """)
    }
}
