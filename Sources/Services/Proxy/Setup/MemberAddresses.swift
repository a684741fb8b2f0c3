import EtcdBase
import EtcdWire

/// Where all members are, as one of them tells others by GET /members.
struct MemberAddresses: Sendable {
    private(set) var peerURLs: [String] = []
    /// Those of learners are left out: they refuse most requests.
    private(set) var clientURLs: [String] = []

    init(json text: RawSpan) throws(JSONError) {
        var reader = try JSONReader(text)
        guard try reader.beginList() else { return }
        while try reader.nextElement() { try add(&reader) }
    }

    private mutating func add(_ reader: inout JSONReader) throws(JSONError) {
        var (peers, clients): ([String], [String]) = ([], [])
        var isLearner = false
        var seen: UInt64 = 0
        try reader.open()
        while let field = try reader.next("peerURLs,clientURLs,isLearner", &seen) {
            switch field {
            case 0: try reader.read(list: &peers)
            case 1: try reader.read(list: &clients)
            default: isLearner = try reader.bool() ?? false
            }
        }
        peerURLs += peers
        if !isLearner { clientURLs += clients }
    }
}
