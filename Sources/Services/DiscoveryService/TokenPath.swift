import EtcdBase

/// What a request's path names.
enum TokenPath: Equatable {
    case token(String)
    case size(String)
    case founder(String, id: String)

    /// `path`: decoded, without a slash at the end. Nil for a path that names nothing here.
    init?(_ path: String) {
        var parts = path.split(separator: "/").map(String.init)
        // The keys of the public service's tokens began so, and some tools still ask for them.
        if parts.starts(with: ["v2", "keys"]) { parts.removeFirst(2) }
        if parts.starts(with: ["_etcd", "registry"]) { parts.removeFirst(2) }
        guard let token = parts.first, Self.isName(token) else { return nil }
        switch parts.count {
        case 1: self = .token(token)
        case 2 where Self.isName(parts[1]): self = .founder(token, id: parts[1])
        case 3 where parts[1...] == ["_config", "size"]: self = .size(token)
        default: return nil
        }
    }

    /// Names are made of letters, digits and hyphens, and have at most 64 characters: nobody's key can be another one's prefix.
    static func isName(_ text: String) -> Bool {
        (1...64).contains(text.utf8.count)
            && text.utf8.allSatisfy { byte in
                switch byte {
                case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"), UInt8(ascii: "0")...UInt8(ascii: "9"),
                    UInt8(ascii: "-"):
                    true
                default: false
                }
            }
    }
}
