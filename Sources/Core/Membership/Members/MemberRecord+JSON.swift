import EtcdBase
import EtcdWire

/// The JSON forms of a member: configuration-change contexts, rows of the bucket `members`, v2 attributes (formats.md §2.7,
/// §4.2, §8). Each founding member writes these bytes by itself, and they must be equal: the order of the fields is part of the format.
extension MemberRecord {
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

extension MemberRecord {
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

extension [MemberRecord] {
    /// Ascending by id.
    package init(_ descriptions: [MemberDescription]) { self = descriptions.map(MemberRecord.init).ordered { $0.id < $1.id } }
}
