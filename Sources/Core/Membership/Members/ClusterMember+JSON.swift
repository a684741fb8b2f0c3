import EtcdBase
import EtcdWire

/// The JSON forms of a member: configuration-change contexts, rows of the bucket `members`, v2 attributes (formats.md §2.7,
/// §4.2, §8). Each founding member writes these bytes by itself, and they must be equal: the order of the fields is part of the format.
extension ClusterMember {
    /// `{"id":N,"peerURLs":[…],"isLearner":true?,"name":"…"?,"clientURLs":[…]?,"endsOnV2":true?,"replaces":N?,"isNewcomer":true?,
    /// "site":"…"?,"neverLeads":true?}`; etcd does not know the last five.
    package var json: String {
        Self.object { json in
            json.field("id", always: id.rawValue)
            json.list("peerURLs", texts: peerURLs)
            json.field("isLearner", bool: isLearner)
            json.field("name", string: name)
            json.field("clientURLs", list: clientURLs)
            json.field("endsOnV2", bool: endsOnV2)
            if let replaces { json.field("replaces", always: replaces.rawValue) }
            json.field("isNewcomer", bool: isNewcomer)
            json.field("site", string: site)
            json.field("neverLeads", bool: neverLeads)
        }
    }

    package var attributesJSON: String {
        Self.object { json in
            json.field("name", always: name)
            json.list("clientURLs", texts: clientURLs)
        }
    }

    package var raftAttributesJSON: String {
        Self.object { json in
            json.list("peerURLs", texts: peerURLs)
            json.field("isLearner", bool: isLearner)
        }
    }

    private static func object(_ fields: (inout JSONWriter) -> Void) -> String {
        var json = JSONWriter(.go)
        json.open()
        fields(&json)
        json.close()
        return String(decoding: json.text, as: UTF8.self)
    }
}

/// The contents of a member's JSON.
package struct MemberDescription: Sendable, Equatable {
    package var id: UInt64 = 0
    package var name = ""
    package var peerURLs: [String] = []
    package var clientURLs: [String] = []
    package var isLearner = false
    /// Set in a configuration change that makes a learner a voter.
    package var isPromotion = false
    package var endsOnV2 = false
    package var replaces: UInt64?
    package var isNewcomer: Bool = false
    package var site: String = ""
    package var neverLeads: Bool = false
    /// Set in a configuration change that makes a voter a learner: `Membership.votersSum` as its proposer saw it.
    package var demotesFrom: UInt64?
    /// Set in a configuration change that adds a learner to a cluster with sites.
    package var isBesideStandby: Bool = false
    /// Set in a configuration change that adds a learner, unless an upstream member has proposed it.
    package var maxLearners: UInt64?

    package init() {}

    /// Ignores unknown fields. A missing field has its zero value.
    package init(json text: RawSpan) throws(JSONError) {
        var reader = try JSONReader(text)
        try self.init(reading: &reader)
    }

    /// Reads the next object.
    package init(reading reader: inout JSONReader) throws(JSONError) {
        try reader.open()
        var seen: UInt64 = 0
        let names: StaticString =
            "id,peerURLs,name,clientURLs,isLearner,isPromote,endsOnV2,replaces,isNewcomer,site,neverLeads,demotesFrom,maxLearners,besideStandby"
        while let field = try reader.next(names, &seen) {
            switch field {
            case 0: if let value = try reader.uint64() { id = value }
            case 1: try reader.read(list: &peerURLs)
            case 2: if let value = try reader.string() { name = value }
            case 3: try reader.read(list: &clientURLs)
            case 4: if let value = try reader.bool() { isLearner = value }
            case 5: if let value = try reader.bool() { isPromotion = value }
            case 6: if let value = try reader.bool() { endsOnV2 = value }
            case 7: replaces = try reader.uint64()
            case 8: if let value = try reader.bool() { isNewcomer = value }
            case 9: if let value = try reader.string() { site = value }
            case 10: if let value = try reader.bool() { neverLeads = value }
            case 11: demotesFrom = try reader.uint64()
            case 12: maxLearners = try reader.uint64()
            default: if let value = try reader.bool() { isBesideStandby = value }
            }
        }
    }
}

extension ClusterMember {
    package init(_ description: MemberDescription) {
        self.init(
            id: MemberID(description.id), name: description.name, peerURLs: description.peerURLs,
            clientURLs: description.clientURLs, isLearner: description.isLearner)
        endsOnV2 = description.endsOnV2
        replaces = description.replaces.map { MemberID($0) }
        isNewcomer = description.isNewcomer
        (site, neverLeads) = (description.site, description.neverLeads)
    }

    /// The member whose v2 attributes have this path (`/0/members/hex(id)/attributes`); nil for any other path.
    package static func id(attributesPath path: String) -> MemberID? {
        let parts = path.split(separator: "/", omittingEmptySubsequences: false)
        guard parts.count == 5, parts[0].isEmpty, parts[1] == "0", parts[2] == "members", parts[4] == "attributes" else { return nil }
        return UInt64(parts[3], radix: 16).map { MemberID($0) }
    }
}

extension [ClusterMember] {
    /// The body of GET /members and POST /members/promote (http.tsv), ascending by id.
    package init(membersJSON text: RawSpan) throws(JSONError) {
        self.init()
        var reader = try JSONReader(text)
        guard try reader.beginList() else { return }
        while try reader.nextElement() { append(ClusterMember(try MemberDescription(reading: &reader))) }
        sort { $0.id < $1.id }
    }
}
