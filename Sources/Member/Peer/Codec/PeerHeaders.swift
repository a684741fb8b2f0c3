import EtcdBase
import EtcdHTTP
import EtcdWire
import Histories
import Membership

/// The header fields by which members identify themselves, and the checks on them (formats.md §7.1).
enum PeerHeaders {
    static let minClusterVersion = "3.0.0"

    /// Of every request to `/raft…`.
    static func all(_ identity: PeerIdentity) -> [(name: String, value: String)] {
        [
            ("X-Server-From", identity.memberID.hex), ("X-Server-Version", identity.serverVersion),
            ("X-Min-Cluster-Version", minClusterVersion), ("X-Etcd-Cluster-ID", identity.clusterID.hex),
            ("X-PeerURLs", identity.peerURLs.joined(separator: ",")),
        ] + directory(identity) + (identity.incarnation == 0 ? [] : [(callsName, "1")])
    }

    // Our own extension: members send each other the numbers of their data directories. A member that lost its disk and returns under
    // its old id has forgotten its votes and its log, and is recognised by its new number. Go members ignore these fields.
    static let incarnationName = "X-Etcd-Swift-Incarnation"
    /// `PeerIdentity.process`.
    static let processName: String = "X-Etcd-Swift-Process"
    static let refusedName = "X-Etcd-Swift-Refused"
    /// `Origin.text`.
    static let originName = "X-Etcd-Swift-Origin"
    /// The revision and the time of the last takeover. With the origin, that is the `Lineage`.
    static let takeoverName: String = "X-Etcd-Swift-Takeover"
    /// The rest of `MemberHistory`: a `HistoryReport` in base64.
    static let historyName: String = "X-Etcd-Swift-History"
    /// In a request: the sender takes `StreamedCalls`.
    static let callsName: String = "X-Etcd-Swift-Calls"
    /// Who answers. An outdated DNS record may lead to another member than the one that was asked.
    static let memberName = "X-Etcd-Swift-Member"
    /// In a request: the number that the sender knows for the receiver's data directory.
    static let expectedName = "X-Etcd-Swift-Expected"
    /// In an answer with status 410: the spare that has taken the removed member's place.
    static let spareName = "X-Etcd-Swift-Spare"
    /// In an answer with status 204: the message was dropped for this reason.
    static let droppedName = "X-Etcd-Swift-Dropped"

    /// What this member says about its data directory, in requests and in answers.
    static func directory(_ identity: PeerIdentity) -> [(name: String, value: String)] {
        guard identity.incarnation != 0 else { return [] }
        let lineage: Lineage = identity.history.lineage
        let takeover: String = "\(lineage.takeoverRevision) \(lineage.takenOverAt)"
        return incarnation(identity) + [(memberName, identity.memberID.hex), (takeoverName, takeover), (historyName, identity.report)]
            + [(processName, Incarnations.hex16(identity.process))] + (identity.origin.map { [(originName, $0.text)] } ?? [])
    }

    /// Never empty, because a proxy between the members may drop such a field.
    static func text(of report: Sitepb.HistoryReport?) -> String {
        let encoded: Bytes = (report ?? MemberHistory(.zero).report).encoded()
        return Base64.text(encoded.span.array)
    }

    /// What the sender of a request or an answer says about itself.
    static func history(of id: MemberID, _ header: (String) -> String?) -> MemberHistory {
        guard let number = incarnation(header(incarnationName.lowercased())) else { return MemberHistory(id, .upstream) }
        let bytes: [UInt8]? = header(historyName.lowercased()).flatMap { Base64.decode(Array($0.utf8)) }
        let report: Sitepb.HistoryReport? = bytes.flatMap { try? Sitepb.HistoryReport(decoding: $0) }
        var history = MemberHistory(id)
        history.directory = number
        history.origin = origin(header)
        history.lineage = lineage(header)
        if let report { history.take(report) }
        return history
    }

    static func refusal(in response: HTTP1ClientResponse, text: String) -> Encounter.Answer {
        if response.header(refusedName.lowercased()) != nil { return .lostData(text) }
        guard response.status == 403 || response.status == 410 else { return .refused }
        return .removed(spare: response.header(spareName.lowercased()).flatMap { member($0) })
    }

    static func lineage(_ header: (String) -> String?) -> Lineage {
        var lineage: Lineage = Lineage(origin(header))
        let numbers: [Int64] = header(takeoverName.lowercased())?.split(separator: " ").compactMap { Int64($0) } ?? []
        if numbers.count == 2 { (lineage.takeoverRevision, lineage.takenOverAt) = (numbers[0], numbers[1]) }
        return lineage
    }

    static func origin(_ header: (String) -> String?) -> Origin? { header(originName.lowercased()).flatMap(Origin.init(text:)) }

    static func incarnation(_ identity: PeerIdentity) -> [(name: String, value: String)] {
        guard identity.incarnation != 0 else { return [] }
        return [(incarnationName, Incarnations.hex16(identity.incarnation))]
    }

    /// The number in a request or response, if there is one.
    static func incarnation(_ text: String?) -> UInt64? {
        guard let text, text.utf8.count == 16, let number = UInt64(text, radix: 16), number != 0 else { return nil }
        return number
    }

    /// Why the sender's request is refused with status 412, if it is.
    static func refusal(_ request: HTTPRequest, _ identity: PeerIdentity) -> String? {
        let sender = version(request.header("x-server-version"))
        let senderMinimum = version(request.header("x-min-cluster-version"))
        let own = version(identity.serverVersion)
        guard sender >= version(minClusterVersion), senderMinimum <= own else { return "incompatible version" }
        guard request.header("x-etcd-cluster-id") == identity.clusterID.hex else { return "cluster ID mismatch" }
        return nil
    }

    /// Whether a member of this version writes streams that this one can read.
    static func supportsStreams(_ answered: String?, _ identity: PeerIdentity) -> Bool {
        let other = version(answered)
        return other >= version(identity.serverVersion) || other >= Version(2, 1)
    }

    /// Major and minor; missing or unreadable counts as 2.0.
    private static func version(_ text: String?) -> Version { text.flatMap { Version($0) }?.minorRelease ?? Version(2, 0) }

    /// The member id that `text` has in hexadecimal, if it is one.
    static func member(_ text: some StringProtocol) -> MemberID? {
        guard !text.isEmpty, text.utf8.count <= 16, text.first != "+", let id = UInt64(text, radix: 16) else { return nil }
        return MemberID(id)
    }

    static func urls(_ text: String) -> [TransportURL] { text.split(separator: ",").compactMap { try? TransportURL(String($0)) } }
}
