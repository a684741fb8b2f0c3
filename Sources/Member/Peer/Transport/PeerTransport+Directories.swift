import EtcdBase
import EtcdHTTP
import EtcdSystem
import EtcdWire
import Histories

/// What members say about their data directories when they connect. Three things keep a member out: it began with other data (`Origin`), it has lost what
/// it had (`Incarnations`), or it runs on an old image (`Dial`).
extension PeerTransport {
    /// False: the request was answered with an error.
    func isSameDirectory(_ stream: StreamHandle, _ request: HTTPRequest, _ headers: [(String, String)]) -> Bool {
        guard let from = sender(of: request) else { return true }
        let encounter: Encounter = meet(request, from: from)
        guard !removed.contains(from) else { return true }
        if let obstacle = encounter.obstacle(for: identity.history) {
            refuse(stream, 412, obstacle, headers + [clusterHeader])
            return false
        }
        if let reason = Origin.conflict(PeerHeaders.origin { request.header($0) }, with: identity.origin) {
            // Anybody may have sent this. What the member's own address answers is what counts, and what the log is told of.
            link(to: from)?.isHeardOf()
            refuse(stream, 412, reason, headers + [clusterHeader])
            return false
        }
        guard let number = PeerHeaders.incarnation(request.header(PeerHeaders.incarnationName.lowercased())),
            var reason = delegate.judge(from, incarnation: number, isConfirmed: false)
        else { return isExpected(stream, request, headers) }
        let isTwin = link(to: from)?.hasMessageStream == true
        if isTwin {
            reason =
                "member \(from.hex) runs with its data and is connected, and a second process with another data directory uses its id. Do not remove "
                + "that member: check --name, --initial-advertise-peer-urls and --initial-cluster of the second process, and what their names resolve to"
        }
        if mayLog("\(reason) \(from.hex)") {
            logger.warn(
                isTwin ? "refused a second process with a member's id" : "refused a member that lost its data directory",
                ["remote-peer-id": "\(from.hex)", "error": "\(reason)"])
        }
        refuse(stream, 412, reason, headers + [clusterHeader, (PeerHeaders.refusedName, "incarnation")])
        return false
    }

    /// The sender has known this member with another data directory. One of the two is not of this cluster's history, so its messages mean nothing here.
    /// The answer shows it this member's directory.
    private func isExpected(_ stream: StreamHandle, _ request: HTTPRequest, _ headers: [(String, String)]) -> Bool {
        guard let expected = PeerHeaders.incarnation(request.header(PeerHeaders.expectedName.lowercased())), expected != identity.incarnation else {
            return true
        }
        refuse(stream, 412, "this member has another data directory than the sender expects", headers + [clusterHeader])
        return false
    }

    /// What this member says about itself in every answer.
    var answerHeaders: [(String, String)] { PeerHeaders.directory(identity) }

    func objection(toAnswerOf id: MemberID, _ response: HTTP1ClientResponse, text: String) -> String? {
        objection(toAnswerOf: id, status: response.status, header: { response.header($0) }, text: text)
    }

    /// Checks who has answered, and what it says about its data directory and about this member. Returns why the two do not fit together, if they do not.
    func objection(toAnswerOf id: MemberID, status: Int, header: (String) -> String?, text: String) -> String? {
        // The address may belong to a member of another cluster, or to another service.
        guard header("x-etcd-cluster-id") == identity.clusterID.hex, link(to: id)?.isConfirmed != false else { return nil }
        let answerer = header(PeerHeaders.memberName.lowercased())
        guard answerer.map({ $0 == id.hex }) ?? (text != "to field mismatch") else {
            return
                "to field mismatch: another member\(answerer.map { " (\($0.prefix(16)))" } ?? "") answers at this address. If it is left from an earlier cluster or "
                + "was removed, stop it, and start the new member there with an empty data directory and --wal-dir. Otherwise check the address and its DNS record"
        }
        if header(PeerHeaders.refusedName.lowercased()) != nil { return "it refuses this member's data directory" }
        if let conflict = Origin.conflict(PeerHeaders.origin(header), with: identity.origin) { return conflict }
        // A number counts as the member's own only once the two have accepted each other.
        if let number = PeerHeaders.incarnation(header(PeerHeaders.incarnationName.lowercased())),
            let reason = delegate.judge(id, incarnation: number, isConfirmed: status == 200)
        {
            if mayLog("\(reason) \(id.hex)") {
                logger.warn("the answer of a member that lost its data directory is ignored", ["remote-peer-id": "\(id.hex)", "error": "\(reason)"])
            }
            return "the remote peer's data directory is refused"
        }
        guard status == 403 || status == 410 else { return nil }
        // Programs that read the log delete the data directory when they find etcd's words for a removal.
        let isOfOtherHistory: Bool = PeerHeaders.lineage(header).relation(to: identity.history.lineage) == .superseded
        guard header(PeerHeaders.takeoverName.lowercased()) == nil || !isOfOtherHistory else {
            return "it has removed this member from another history of the cluster"
        }
        return "the member has been permanently removed from the cluster"
    }
}
