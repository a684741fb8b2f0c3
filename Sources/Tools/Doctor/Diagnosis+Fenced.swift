import EtcdBase
import EtcdWire
import TextFormats

/// The rule about members that have yielded to another history, or were superseded by one.
extension Diagnosis {
    private static let keysNamedMax: Int = 10

    mutating func checkFenced() {
        let keepOther: String =
            hasQuorum
            ? "To keep the history that is serving clients, save this member's data directory, and replace the member. "
            : "No examined member serves. If the other history is running, add one of its members to the endpoints, and replace this member there. "
        let withoutRival: String =
            " If its log says that the members were restored differently or have different revisions, follow the advice there instead."
        for member in facts.fenced {
            // Without the role root, it is not known whether the member would refuse.
            let canBeKept: Bool = member.otherSide != nil || member.state == nil
            let restore: String =
                member.onlyWaits
                ? "wait until this member resumes. If the members with its data are not a majority, stop them, and \(Advice.restoreFromMember)"
                : "stop the fenced members. Then \(Advice.restoreFromMember)"
            let keepOwn: String = canBeKept ? "run `etcdctl --endpoints=\(member.endpoint) cluster keep`. You need not restart any member" : restore
            let cure: String =
                keepOther + "To use this member's data instead, stop the other history permanently, and \(keepOwn). See docs/reference/histories.md."
            let otherSide: [String] = member.otherSide ?? []
            let place: String = otherSide.isEmpty ? withoutRival : " The other history is at \(otherSide.joined(separator: ", "))."
            let name: String = member.state?.listed.first { $0.id == member.id }?.name ?? GoText.hex(member.id)
            let cause: String = member.onlyWaits ? "it waits while a peer has other data" : "another history of the cluster has taken precedence"
            let evidence: String = "\(name) at \(member.endpoint) serves nothing, because \(cause); \(Self.unapplied(member))\(Self.loss(member))"
            let listed: [UInt64] = facts.members.map(\.id).filter { $0 == member.id }
            findings.append(Finding(.fenced, hasQuorum ? .warning : .critical, listed, evidence, cure: cure + place))
        }
    }

    /// A member whose fence can be undone does not apply the end of its log, because it does not know whether those entries are committed.
    private static func unapplied(_ member: DoctorFacts.Fenced) -> String {
        guard let state = member.state, state.lastIndex > state.appliedIndex else { return "" }
        return "its log entries after index \(state.appliedIndex) are not applied, and may hold further acknowledged writes; "
    }

    private static func loss(_ member: DoctorFacts.Fenced) -> String {
        guard let state = member.state else { return "it does not report what data it has, because that requires the role root" }
        guard state.revision > max(1, state.sharedRevision) else { return "it has applied no key changes that are missing from the other history" }
        guard state.sharedRevision > 0 else { return "it has revision \(state.revision), and it is not known where the two histories diverge" }
        let revisions: String = "only its history has the changes after revision \(state.sharedRevision), up to \(state.revision)"
        guard !member.keys.isEmpty else { return revisions }
        let named: [String] = member.keys.prefix(keysNamedMax).map { GoText.quote(Array($0.prefix(200))) }
        let rest: Int = member.keys.count - named.count
        let others: String = member.hasMoreKeys ? " and more" : rest > 0 ? " and \(rest) more" : ""
        return "\(revisions), of the keys \(named.joined(separator: ", "))\(others)"
    }
}
