import Cluster
import EtcdBase
import EtcdHTTP
import EtcdPlatform

/// What members say about their data directories when they connect. Two things keep a member out: it began with other data (`Origins`), or it has lost what
/// it had (`Incarnations`).
extension PeerTransport {
    /// False: the request was answered with an error.
    func isSameDirectory(_ stream: StreamHandle, _ request: HTTPRequest, _ headers: [(String, String)]) -> Bool {
        guard let from = sender(of: request), !removed.contains(from) else { return true }
        if let reason = Origins.conflict(PeerHeaders.origin { request.header($0) }, with: identity.origin) {
            // Anybody may have sent this. What the member's own address answers is what counts, and what the log is told of.
            link(to: from)?.isHeardOf()
            refuse(stream, 412, reason, headers + [clusterHeader])
            return false
        }
        guard let number = PeerHeaders.incarnation(request.header(PeerHeaders.incarnationName.lowercased())),
            var reason = delegate.judge(from, incarnation: number, isConfirmed: false)
        else { return true }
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

    /// Checks what an answer says about the peer's data directory and ours. False when one of the two members refuses the other.
    func isAnswerOf(_ id: MemberID, header: (String) -> String?, refusal: @autoclosure () -> String) -> Bool {
        // While a cluster is rebuilt in place, the address may still belong to a member of the old one, which has another directory.
        guard header("x-etcd-cluster-id") == identity.clusterID.hex, link(to: id)?.isConfirmed != false else { return true }
        if header(PeerHeaders.refusedName.lowercased()) != nil {
            delegate.refusedByPeer(refusal())
            return false
        }
        // Another member answers at this address. Its directory must not be taken for that of the one that was asked.
        guard header(PeerHeaders.memberName.lowercased()).map({ $0 == id.hex }) ?? (refusal() != "to field mismatch") else { return false }
        let origin = PeerHeaders.origin(header)
        delegate.told(origin, by: id)
        guard Origins.conflict(origin, with: identity.origin) == nil else { return false }
        guard let number = PeerHeaders.incarnation(header(PeerHeaders.incarnationName.lowercased())),
            let reason = delegate.judge(id, incarnation: number, isConfirmed: true)
        else { return true }
        if mayLog("\(reason) \(id.hex)") {
            logger.warn(
                "the answer of a member that lost its data directory is ignored", ["remote-peer-id": "\(id.hex)", "error": "\(reason)"])
        }
        return false
    }
}
