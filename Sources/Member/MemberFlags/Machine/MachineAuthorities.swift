import EtcdBase
import EtcdNetwork
import EtcdSystem

/// What the members of a cluster of `etcd-admin init` make their certificates from: the CAs with their keys, the links from earlier CAs, and further
/// names. There are two CAs during a rotation, and members trust both.
///
/// Every member takes a stage before any member takes the next one, so two members always trust each other.
package struct MachineAuthorities: Sendable, Equatable {
    package enum Stage: String, Sendable, CaseIterable {
        /// The new CA is trusted, and the old one signs.
        case introduced
        /// The new CA signs, and the old one is still trusted.
        case switched
        /// There is one CA.
        case settled

        fileprivate var rank: Int { Self.allCases.firstIndex(of: self) ?? 0 }
    }

    package static let refusalDuringRotation: String =
        "the CA is being rotated. Run `etcd-admin rotate-ca finish`, and then invite the machine. That needs all members, so first run "
        + "`etcd-admin remove NAME` for one that is lost. Without a quorum, run `etcd-admin restore` with --without NAME instead"

    package private(set) var stage: Stage
    /// The oldest is first.
    private var all: [KeyedCertificate]
    /// The newest is first. Members present them, and never trust their signers.
    private var links: [AuthorityLink] = []
    package var names: [FurtherName] = []

    package var oldest: KeyedCertificate { all[0] }
    package var newest: KeyedCertificate { all[all.count - 1] }
    package var signer: KeyedCertificate { stage == .introduced ? oldest : newest }
    /// The contents of `ca.pem`.
    package var certificatesText: String { all.map(\.certificateText).joined() }

    package var text: String {
        "stage: \(stage.rawValue)\n" + (names.isEmpty ? "" : "names: \(names.text)\n") + (all.map(\.text) + links.map(\.text)).joined()
    }

    package init(only authority: KeyedCertificate) { (stage, all) = (.settled, [authority]) }

    package init(text: String, source: String) throws(TLSError) {
        let fields = [String: String](labelledIn: text)
        all = try KeyedCertificate.all(in: text, source: source)
        guard let stage = fields["stage"].flatMap(Stage.init), all.count == (stage == .settled ? 1 : 2),
            let names = try? FurtherName.list(fields["names"] ?? "")
        else {
            throw TLSError("\(source) is damaged: it lacks a CA's certificate, its key, or the line with the stage. Copy it from another member")
        }
        (self.stage, self.names, links) = (stage, names, try AuthorityLink.all(in: text, source: source))
    }

    /// There is only what the release 1519238d can keep.
    package var isPlain: Bool { links.isEmpty && names.isEmpty }

    // MARK: Links

    /// The links that lead from `authority` to earlier CAs, as far as a client would accept them.
    package func links(from authority: KeyedCertificate) -> [AuthorityLink] {
        let now = Clock.wallNanoseconds / 1_000_000_000
        let chain = links.drop { $0.authorityID != authority.id }
        return chain.enumerated().prefix { $1.notAfter > now && $0 <= $1.laterLinksMax ?? .max }.map(\.element)
    }

    private var hasNewestLink: Bool { links.first?.authorityID == newest.id }

    /// With the old CA's link to the new one, if a rotation is under way and that CA's path length allows it.
    package func linked() throws(TLSError) -> MachineAuthorities {
        guard stage != .settled, !hasNewestLink, let link = try oldest.link(to: newest) else { return self }
        var changed = self
        changed.links = [link] + links(from: oldest)
        return changed
    }

    /// Requires that there is one CA.
    package func keepingLinks(_ count: Int) -> MachineAuthorities {
        precondition(stage == .settled)
        var changed = self
        changed.links = Array(links.prefix(count))
        return changed
    }

    // MARK: Stages

    /// Requires that there is one CA.
    package func introducing(_ authority: KeyedCertificate) -> MachineAuthorities {
        precondition(stage == .settled)
        var changed = self
        (changed.stage, changed.all) = (.introduced, all + [authority])
        return changed
    }

    /// Nil if no rotation is under way.
    package var next: MachineAuthorities? {
        var changed = self
        switch stage {
        case .introduced: changed.stage = .switched
        case .switched: (changed.stage, changed.all, changed.links) = (.settled, [newest], hasNewestLink ? links : [])
        case .settled: return nil
        }
        return changed
    }

    /// What a member that has these CAs keeps when it is sent `other`. Nil if that belongs to another rotation. A repeated stage changes nothing.
    package func updated(by other: MachineAuthorities) -> MachineAuthorities? {
        var updated = self
        if other.newest == newest {
            if other.stage.rank > stage.rank { (updated.stage, updated.all) = (other.stage, other.all) }
            // The release 1519238d may have begun this rotation without a link. Outside a rotation, missing links were dropped on request.
            if !hasNewestLink, stage != .settled || other.stage != .settled, other.hasNewestLink || other.stage == .settled {
                updated.links = other.links
            }
        } else if other.stage != .settled || other.newest != oldest {
            guard stage == .settled, other.stage == .introduced, other.oldest == newest else { return nil }
            (updated.stage, updated.all, updated.links) = (other.stage, other.all, other.links)
        }
        return updated
    }

    /// Whether the text is an earlier `ca.pem` of this cluster.
    package func continues(_ text: [UInt8]) -> Bool {
        let blocks = PEMSection.all(in: text)
        guard blocks.count <= 2, blocks.allSatisfy({ $0.label == "CERTIFICATE" }) else { return false }
        return blocks.contains { block in all.contains { $0.certificateText == block.text } || links.contains { $0.isSigned(by: block.text) } }
    }
}
