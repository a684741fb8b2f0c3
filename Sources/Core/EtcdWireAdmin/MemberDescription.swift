import EtcdBase
import EtcdWireCore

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
            // The v2 API has it as hexadecimal text.
            case 0 where reader.upcoming() == UInt8(ascii: "\""):
                let text: String = try reader.string() ?? ""
                guard let number = UInt64(text, radix: 16) else { throw .badValue(field: "id", found: text, expected: "a member ID", at: 0) }
                id = number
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

    /// As the client API lists it.
    package var message: Etcdserverpb.Member {
        .with { ($0.id, $0.name, $0.peerURLs, $0.clientURLs, $0.isLearner) = (id, name, peerURLs, clientURLs, isLearner) }
    }
}

extension [MemberDescription] {
    /// The body of GET /members or POST /members/promote, or that of GET /v2/members, which has the list in an object (http.tsv).
    package init(json text: RawSpan) throws(JSONError) {
        self.init()
        var reader = try JSONReader(text)
        if reader.upcoming() == UInt8(ascii: "{") {
            var seen: UInt64 = 0
            try reader.open()
            guard try reader.next("members", &seen) != nil else { return }
        }
        guard try reader.beginList() else { return }
        while try reader.nextElement() { append(try MemberDescription(reading: &reader)) }
    }
}
