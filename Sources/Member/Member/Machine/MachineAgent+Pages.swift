import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdNetwork
import EtcdSystem
import EtcdWire
import MemberFlags
import Peer
import Replica

/// The answers to `MachinePage`. The agent's thread.
extension MachineAgent {
    func answer(_ page: PeerPage) -> PeerAnswer {
        do {
            let isMember = page.owner.commonName.hasPrefix(MachineCredentials.memberPrefix)
            let isCurrent = page.body.string.hasPrefix(MachinePage.versionLine)
            switch (page.method, MachinePage(rawValue: page.path), Invitation.Terms(page.owner)) {
            case ("POST", .join, var terms?):
                terms.member.shared = credentials.settings.shared
                return try admit(InvitationRule(terms: terms, cluster: cluster, removed: page.removed), isCurrent: isCurrent)
            case ("GET", .state, nil) where isMember:
                let present = try credentials.authorities()
                return .body(Bytes("stage: \(present.stage.rawValue)\nnewest: \(present.newest.id)\n"))
            case ("PUT", _, nil) where isMember && !isCurrent:
                return .status(403, "this etcd-admin is of an older release; upgrade its machine first")
            case ("PUT", .authorities, nil) where isMember: return try takeStage(page)
            case ("PUT", .names, nil) where isMember: return try takeNames(page)
            case ("PUT", .links, nil) where isMember: return try dropLinks(page)
            default: return .status(403, "this certificate does not permit that request")
            }
        } catch { return .status(503, "\(error)") }
    }

    /// `isCurrent`: the invited machine runs a release that keeps all of the answer.
    private func admit(_ rule: InvitationRule, isCurrent: Bool) throws -> PeerAnswer {
        // This member may not know yet that the invitation was used.
        let known = membership.members()
        let needsList = rule.refusal(known) == nil && rule.needsQuorum(known)
        let list = needsList ? try membership.calling { try $0.memberList().members } : known
        let (authorities, shared) = (try credentials.authorities(), credentials.settings.shared.text)
        // A machine that is about to be distrusted can still sign an invitation, and must not get the new key.
        let rotation = authorities.stage == .settled ? nil : MachineAuthorities.refusalDuringRotation
        let release = isCurrent || authorities.isPlain && shared.isEmpty ? nil : "the invited machine runs an older release; upgrade it first"
        let fields: KeyValuePairs<String, LogValue> = ["name": .string(rule.terms.member.name), "address": .string(rule.terms.member.address)]
        if let reason = rotation ?? release ?? rule.refusal(list) {
            logger.warn("refused an invitation: " + reason, fields)
            return .status(403, reason)
        }
        logger.info("sent the CA's key to an invited machine", fields)
        return .body(Bytes("insecure: \(credentials.settings.isInsecure)\n" + shared + authorities.text))
    }

    private func takeStage(_ page: PeerPage) throws -> PeerAnswer {
        let present = try credentials.authorities()
        guard let updated = try present.updated(by: MachineAuthorities(text: page.body.string, source: "the request")) else {
            return .status(409, "another rotation, to \"\(present.newest.owner.commonName)\", has reached this member")
        }
        guard try store(updated, insteadOf: present) else { return .body(Bytes()) }
        logger.info(
            "took a step of a CA rotation",
            ["stage": .string(updated.stage.rawValue), "new-ca": .string(updated.newest.owner.commonName), "from": .string(page.owner.commonName)])
        return .body(Bytes("changed"))
    }

    /// The request has only the difference, so that two commands at the same time both have their effect.
    private func takeNames(_ page: PeerPage) throws -> PeerAnswer {
        let fields = [String: String](labelledIn: page.body.string)
        let (added, removed) = (try FurtherName.list(fields["add"] ?? ""), try FurtherName.list(fields["remove"] ?? ""))
        let present = try credentials.authorities()
        var updated = present
        updated.names = Set(present.names + added).subtracting(removed).ordered { $0.text < $1.text }
        let faults = listeners.follow(updated.names)
        if let fault = try added.lazy.compactMap({ faults[$0] }).first ?? credentials.fault(ofCertificateBy: updated) {
            _ = listeners.follow(present.names)
            return .status(422, fault)
        }
        guard try store(updated, insteadOf: present) else { return .body(Bytes()) }
        logger.info("took the cluster's further names", ["names": .strings(updated.names.map(\.text)), "from": .string(page.owner.commonName)])
        return .body(Bytes("changed"))
    }

    private func dropLinks(_ page: PeerPage) throws -> PeerAnswer {
        let present = try credentials.authorities()
        guard let count = Int([String: String](labelledIn: page.body.string)["keep"] ?? ""), count >= 0 else {
            return .status(400, "the request needs the number of links to keep")
        }
        guard present.stage == .settled else { return .status(422, "the CA is being rotated") }
        guard try store(present.keepingLinks(count), insteadOf: present) else { return .body(Bytes()) }
        logger.info("dropped links to earlier CAs", ["kept": .int(count), "from": .string(page.owner.commonName)])
        return .body(Bytes("changed"))
    }

    /// Returns whether that is a change. It is in force when this returns.
    private func store(_ updated: MachineAuthorities, insteadOf present: MachineAuthorities) throws -> Bool {
        try credentials.store(updated)
        for part in tls { part.reload() }
        show(updated)
        return updated != present
    }
}
