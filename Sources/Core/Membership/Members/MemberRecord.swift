import EtcdBase

/// A member of the cluster, as the log and the database describe it.
package struct MemberRecord: Equatable, Sendable {
    package var id: MemberID
    /// Empty until the member has started and published its attributes.
    package var name: String
    package var peerURLs: [String]
    /// Empty until the member has started and published its attributes.
    package var clientURLs: [String]
    package var isLearner: Bool
    /// It is a Go member of 3.6 or later, which ends when it finds a request of the v2 API in the log. The member's own announcement tells.
    package var endsOnV2 = false
    /// The voter that was removed so that this member, a spare, takes its place.
    package var replaces: MemberID?
    /// It was added to a single voter, and has not started since.
    package var isNewcomer: Bool = false
    /// `--site` and `--never-lead`, as the member has announced them.
    package var site: String = ""
    package var neverLeads: Bool = false

    package init(id: MemberID, name: String, peerURLs: [String], clientURLs: [String] = [], isLearner: Bool = false) {
        self.id = id
        self.name = name
        self.peerURLs = peerURLs
        self.clientURLs = clientURLs
        self.isLearner = isLearner
    }

    /// Whether the member has announced itself since it was added.
    package var isStarted: Bool { !name.isEmpty }

    /// For messages.
    package var label: String { name.isEmpty ? id.hex : name }

    /// How this member comes back without its data.
    package func replacementAdvice(isRemoved: Bool) -> String {
        (isRemoved ? "To come back as a new member: " : "If it is lost, replace the member: etcdctl member remove \(id.hex), then ")
            + "etcdctl member add \(name.isEmpty ? "NAME" : name) --peer-urls=\(peerURLs.joined(separator: ",")), then \(Advice.startAsPrinted). "
            + "Do so only if the member does not run elsewhere, and keep whatever is left of its data"
            + (isRemoved ? "" : ". If most members have lost their data, see \"A majority is lost\" in the recovery guide")
    }
}
