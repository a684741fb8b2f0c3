import EtcdBase
import EtcdHTTP

/// What a request under `/ui` asks for. The gate and the pages both read the target with this type, so they cannot disagree about it.
///
/// Paths are compared as they were sent: nothing is decoded or cleaned, so each has one spelling.
enum ConsoleRoute: Equatable {
    /// `/ui` without the slash, on which the page's relative addresses depend.
    case entrance
    case file(String)
    case about, session, decode, importFile
    case cluster, doctor, leader, top, watches, timeline, defragment
    /// With what follows `v3/`.
    case call(String)
    /// With the target that the v2 API gets.
    case keysV2(String)
    /// Any other path of the API.
    case unknown

    static func isMeant(by target: RawSpan) -> Bool {
        guard target.byteCount >= 3, target._extracting(unchecked: 0, count: 3).equals("/ui") else { return false }
        return target.byteCount == 3 || target.byte(at: 3) == UInt8(ascii: "/") || target.byte(at: 3) == UInt8(ascii: "?")
    }

    /// Nil if the target is not under `/ui`.
    init?(_ target: String) {
        guard target.utf8.starts(with: "/ui".utf8) else { return nil }
        let path = String(decoding: target.utf8.prefix { $0 != UInt8(ascii: "?") }, as: UTF8.self)
        if path == "/ui" {
            self = .entrance
        } else if let name = Self.rest(of: path, after: "/ui/api/v3/") {
            self = .call(name)
        } else if let key = Self.rest(of: path, after: "/ui/api/v2/keys") {
            self = Self.staysAmongKeys(key) ? .keysV2(Self.rest(of: target, after: "/ui/api") ?? "") : .unknown
        } else if let name = Self.rest(of: path, after: "/ui/api/") {
            self = Self.named(name)
        } else if let name = Self.rest(of: path, after: "/ui/") {
            self = .file(name.isEmpty ? "index.html" : name)
        } else {
            return nil
        }
    }

    private static func named(_ name: String) -> ConsoleRoute {
        switch name {
        case "about": .about
        case "session": .session
        case "decode": .decode
        case "import": .importFile
        case "cluster": .cluster
        case "doctor": .doctor
        case "leader": .leader
        case "top": .top
        case "watches": .watches
        case "timeline": .timeline
        case "defragment": .defragment
        default: .unknown
        }
    }

    /// By bytes: to a String, a slash and the accent that follows it are one character.
    private static func rest(of text: String, after prefix: String) -> String? {
        text.utf8.starts(with: prefix.utf8) ? String(decoding: text.utf8.dropFirst(prefix.utf8.count), as: UTF8.self) : nil
    }

    /// The v2 API redirects a path with `.`, `..` or an empty part, possibly to its members or users.
    private static func staysAmongKeys(_ key: String) -> Bool {
        guard key.isEmpty || key.utf8.first == UInt8(ascii: "/") else { return false }
        let parts = PercentEncoding.decoded(key.utf8).split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false).dropFirst()
        return !parts.dropLast().contains { $0.isEmpty } && !parts.contains { $0.elementsEqual(".".utf8) || $0.elementsEqual("..".utf8) }
    }

    var isOfAPI: Bool {
        switch self {
        case .entrance, .file: false
        case .about, .session, .decode, .cluster, .doctor, .leader, .top, .watches, .timeline, .defragment, .call, .keysV2, .unknown: true
        case .importFile: true
        }
    }

    var methods: [String] {
        switch self {
        case .entrance, .file: ["GET", "HEAD"]
        case .about, .cluster, .watches, .timeline: ["GET"]
        case .session, .decode, .doctor, .leader, .top, .defragment, .call: ["POST"]
        case .importFile: ["POST"]
        case .keysV2: ["GET", "PUT", "DELETE"]
        case .unknown: []
        }
    }
}
