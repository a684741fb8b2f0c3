import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdSystem
import EtcdWire
import KeyTools
import MemberFlags
import Offline
import Restoration

/// Finds a member that serves data although no process uses the folder that `etcd-admin` has for it. That member has another volume, and would never get the
/// data that is put into the folder.
struct VolumeCheck {
    let admin: AdminContext
    let replacement: DataReplacement

    /// A member whose files were just deleted holds no lock in the folder either, but exits within this time.
    private static let exitTime: Interval = .seconds(2)

    func run() throws(ExitError) {
        guard let (name, address) = confirmed(misplacedMember) else { return }
        throw .refusal(
            "\(name) serves data at \(address), but does not use \(replacement.directories.path(name)) (--data-dirs). Mount the member's data "
                + "directory there for etcd-admin too. If that member is no longer needed, stop it")
    }

    /// For the one member of a machine.
    func run(on machine: Machine) throws(ExitError) {
        let found = confirmed {
            guard (try? replacement.isRunning(machine.name)) == false else { return nil }
            return serving(among: [machine.member], machine.peers.ask(machine.member.peerURLs), machine.peers)
        }
        guard let (name, address) = found else { return }
        throw .refusal(
            "\(name) serves data at \(address), but does not use \(replacement.directories.path(name)) (ETCD_DATA_DIR). Give etcd-admin the "
                + "member's data directory. If that member is no longer needed, stop it")
    }

    private func confirmed(_ find: () -> (name: String, address: String)?) -> (name: String, address: String)? {
        guard find() != nil else { return nil }
        Waker().park(until: Clock.now + Self.exitTime)
        return find()
    }

    private func misplacedMember() -> (name: String, address: String)? {
        let idle: [EtcdConfiguration.Member] = (admin.founders + admin.joiners).filter {
            replacement.names.contains($0.name) && (try? replacement.isRunning($0.name)) == false
        }
        return idle.isEmpty ? nil : servingAtPeerURL(idle) ?? servingAtEndpoint(idle)
    }

    /// The peer port needs no login, but with TLS it needs a member's certificate.
    private func servingAtPeerURL(_ members: [EtcdConfiguration.Member]) -> (name: String, address: String)? {
        let peers = PeerSurvey(as: TLSSettings(), from: nil, timeout: .seconds(2))
        return serving(among: members, peers.ask(members.flatMap(\.peerURLs).filter { !$0.isTLS }), peers)
    }

    private func serving(among members: [EtcdConfiguration.Member], _ answers: [PeerSurvey.Answer], _ peers: PeerSurvey) -> (
        name: String, address: String
    )? {
        let running = RunningMembers(answers, peers)
        for answer in running.answers where answer.sender != nil && running.states[answer.url]?.lacksData != true {
            if let member = members.first(where: { $0.peerURLs.contains(answer.url) }) { return (member.name, answer.url.text) }
        }
        return nil
    }

    /// The endpoints may belong to a cluster on other machines, so a member must match in its name and in its peer URL.
    private func servingAtEndpoint(_ members: [EtcdConfiguration.Member]) -> (name: String, address: String)? {
        let hasEndpoints: Bool =
            admin.command.invocation.isGiven("endpoints") || Variables(ProcessEnvironment.all)[CommandContext.variable("endpoints")] != nil
        guard hasEndpoints, let client = try? admin.command.client() else { return nil }
        let usual: Double? = exchange(&client.timeout, with: 2)
        defer { client.timeout = usual }
        client.channel.onAttemptFailed = nil
        let endpoints: String = admin.command.endpoints.map { "\($0)" }.joined(separator: " or ")
        let list: Etcdserverpb.MemberListResponse
        do throws(ClientError) { list = try client.call(.memberList, Etcdserverpb.MemberListRequest()) } catch {
            // Only a member with data rejects a login. It does not say who it is, but a single member at localhost has no other address to ask.
            let isLoginRejected: Bool = [.userEmpty, .authFailed, .permissionDenied].contains(error.known)
            let isSingle: Bool = replacement.names.count == 1 && members[0].peerURLs.allSatisfy { $0.host == "localhost" }
            return isLoginRejected && isSingle ? (members[0].name, endpoints) : nil
        }
        let matching: [Etcdserverpb.Member] = list.members.filter { listed in
            members.contains { $0.name == listed.name && $0.peerURLs.contains { listed.peerURLs.contains($0.text) } }
        }
        // The advertised client URLs may be unreachable from here.
        if let sender = matching.first(where: { $0.id == list.header?.memberID }) { return (sender.name, endpoints) }
        return matching.lazy.compactMap { listed in client.answeringEndpoint(of: listed).map { (listed.name, "\($0)") } }.first
    }
}
