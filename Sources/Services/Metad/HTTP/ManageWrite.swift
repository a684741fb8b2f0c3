import EtcdBase
import TextFormats

/// What a request of the manage API does to the keys of one space. Decides which requests are valid.
struct ManageWrite {
    /// Of all keys and values. Each key has its whole path, so that they can be much more than the body.
    static let bytesMax = 32 << 20

    let space: MetadataSpace
    /// Keys at and below these paths are deleted, except those that are put.
    private(set) var cleared: [MetadataPath] = []
    private(set) var puts: [[UInt8]: [UInt8]] = [:]
    private(set) var bytes = 0

    /// Data or mappings.
    init(putting value: ValueTree, at path: MetadataPath, in space: MetadataSpace, replaces: Bool) throws(MetadFailure) {
        self.space = space
        if space == .mapping { try Self.checkMapping(value, at: path) }
        if replaces { cleared = [path] }
        try put(value, at: path)
    }

    /// `subs` are names below `path`, separated by commas. Without them, all of it is deleted.
    init(deleting path: MetadataPath, subs: String, in space: MetadataSpace) throws(MetadFailure) {
        self.space = space
        let names = Self.names(in: subs, trims: space != .data)
        guard !names.contains(where: { $0.contains(MetadataPath.slash) || MetadataPath.isDots($0) }) else {
            throw MetadFailure(500, "Sub node must not a path.")
        }
        cleared = subs.isEmpty ? [path] : Set(names).map { path.appending([$0]) }
    }

    /// Replaces the list of each host that is named.
    init(rules value: ValueTree) throws(MetadFailure) {
        space = .rules
        guard case .object = value, let hosts = value.children else { throw .badJSON("an object with a list of rules for each host is expected") }
        for (host, list) in hosts {
            let rules = try AccessTree.Rule.list(list)
            guard HostAddress(host) != nil else { throw MetadFailure(500, "rule's host \(MetadFailure.quote(host)) should be ip .") }
            var paths: Set<MetadataPath> = []
            if let again = rules.first(where: { !paths.insert(MetadataPath($0.path)).inserted }) {
                throw MetadFailure(500, "AccessRule path [\(String(decoding: again.path, as: UTF8.self))] repeat define.")
            }
            try put(.bytes(AnswerFormat.json.encode(.list(rules.map(\.value))).array), at: MetadataPath(names: [host]))
        }
    }

    static func names(in list: String, trims: Bool) -> [MetadataPath.Name] {
        list.utf8.split(separator: UInt8(ascii: ",")).map { name in
            trims ? Array(name.drop { $0 <= 0x20 }.reversed().drop { $0 <= 0x20 }.reversed()) : Array(name)
        }.filter { !$0.isEmpty }
    }

    private mutating func put(_ value: ValueTree, at path: MetadataPath) throws(MetadFailure) {
        guard !path.isTooDeep else { throw .tooDeep }
        let key = path.bytes
        bytes += key.count + value.stored.count
        guard bytes <= Self.bytesMax else {
            throw MetadFailure(413, "the keys and values are more than \(Self.bytesMax >> 20) MiB; send them in parts")
        }
        guard let members = value.children else {
            guard !key.isEmpty else { throw MetadFailure(400, "the root has no value of its own; send an object, or name a path") }
            return puts[key] = value.stored
        }
        for (name, inner) in members where !name.isEmpty {
            // A name may be a path of its own, but none that leads out of its place.
            let names = name.split(separator: MetadataPath.slash).map(Array.init)
            guard !names.contains(where: MetadataPath.isDots) else {
                throw MetadFailure(400, "the name \(MetadFailure.quote(name)) cannot be part of a path; choose another one")
            }
            try put(inner, at: path.appending(names))
        }
    }

    /// The first level has addresses, the second is an object, and the leaves are paths.
    private static func checkMapping(_ value: ValueTree, at path: MetadataPath) throws(MetadFailure) {
        if let host = path.names.first, HostAddress(host) == nil { throw MetadFailure(500, "mapping's first level key should be ip .") }
        guard case .object = value, let members = value.children else {
            guard path.names.count > 1 else { throw MetadFailure(500, "mapping data should be json object.") }
            guard case .text(let link) = value, link.utf8.first == MetadataPath.slash else {
                throw MetadFailure(500, "mapping's value should be path .")
            }
            guard !MetadataPath(link.utf8).isTooDeep else { throw .tooDeep }
            return
        }
        for (name, inner) in members {
            guard path.names.isEmpty || !name.contains(MetadataPath.slash) else { throw MetadFailure(500, "mapping key should not be path.") }
            try checkMapping(inner, at: path.appending([name]))
        }
    }
}
