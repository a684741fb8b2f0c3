import CommandLine
import EtcdBase
import EtcdSystem
import EtcdWire
import KeyTools
import MemberFlags
import Service
import TextFormats

/// Sends a change of the credentials to all current members. A removed machine gets nothing.
///
/// Every round asks the members in the same order, so of two rotations that begin at once, only one gets past the first member.
struct MemberRound {
    struct Recipient {
        let label: String
        let url: TransportURL
        /// The answer of `MachinePage.state`.
        let state: [String: String]
    }

    let recipients: [Recipient]
    private let credentials: MachineCredentials

    var labels: String { recipients.map(\.label).ordered().joined(separator: ", ") }

    /// Refuses unless all members answer and can keep the change, because a member that misses one would be cut off. `change` is for messages.
    init(_ admin: AdminContext, _ machine: Machine, _ credentials: MachineCredentials, for change: String) throws(ExitError) {
        let members = try admin.members().members.ordered { $0.id < $1.id }
        guard members.contains(where: machine.isOwn) else { throw .refusal("\(machine.name) is no longer a member. Run this on a member's machine") }
        func label(_ member: Etcdserverpb.Member) -> String { member.name.isEmpty ? GoText.hex(member.id) : member.name }
        func labels(_ some: [Etcdserverpb.Member]) -> String { some.map(label).ordered().joined(separator: ", ") }
        func url(_ member: Etcdserverpb.Member) -> TransportURL? { member.peerURLs.first.flatMap { try? TransportURL($0) } }
        let answering = machine.peers.ask(members.compactMap(url)).map(\.url)
        let silent = members.filter { url($0).map(answering.contains) != true }
        guard silent.isEmpty else { throw .refusal("\(change) needs all members. Start or remove \(labels(silent))\(machine.silenceNote)") }
        let states = machine.peers.machineStates(at: answering)
        let older = members.filter { url($0).flatMap { states[$0] } == nil }
        guard older.isEmpty else { throw .refusal(Self.refusal(of: change, becauseOf: labels(older))) }
        self.credentials = credentials
        recipients = members.compactMap { member in url(member).map { Recipient(label: label(member), url: $0, state: states[$0] ?? [:]) } }
    }

    static func refusal(of change: String, becauseOf members: String) -> String {
        "\(change) needs members that run this release with the credentials of etcd-admin. First upgrade \(members), or finish the adoption there"
    }

    /// Returns whether that was new to a member.
    @discardableResult
    func send(_ page: MachinePage, _ body: String) throws(ExitError) -> Bool {
        var hasChanged = false
        for recipient in recipients {
            // The own member replaces the certificate's file while this command runs.
            let outcome = PeerSurvey(as: credentials).send("PUT", page.rawValue, body: Bytes(MachinePage.versionLine + body), to: recipient.url)
            do throws(RemoteFailure) { hasChanged = try !outcome.get().accepted().body.isEmpty || hasChanged } catch {
                let place = (try? outcome.get().status) == 409 ? "on the machine of \(recipient.label)" : "again"
                throw ExitError(ExitError.Status.error, "\(recipient.label) has not taken this step: \(error). Run this command \(place)")
            }
        }
        return hasChanged
    }
}
