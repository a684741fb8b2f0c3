import EtcdBase
import EtcdSystem
import TextFormats

/// The three kinds of keys.
enum MetadataSpace: CaseIterable { case data, mapping, rules }

/// What has happened to a key.
struct MetadataChange {
    enum Kind {
        case put([UInt8])
        case delete
        /// It had another value for a while, which this instance has not seen.
        case touch
    }

    var space: MetadataSpace
    /// Without the prefix of its space; begins with a slash.
    var key: [UInt8]
    var kind: Kind
}

/// Whose answers a change may have altered.
enum MetadataEffect {
    /// The value at this path is another one.
    case data(MetadataPath)
    /// The mapping or the rules of this host have changed. `isSeen`: the state shows it.
    case host(String, isSeen: Bool)
}

/// Data, mappings and rules at one revision. Decides what a key means. Loop's thread.
final class MetadataState {
    typealias Name = MetadataPath.Name

    private let data = MetadataTree()
    private let mappings = MetadataTree()
    private let ruleTexts = MetadataTree()
    private(set) var rules: [Name: AccessTree] = [:]
    /// Names in keys that spell a host's address in another way than a connection does.
    private var spellings: [String: Set<Name>] = [:]
    /// Made on demand, and only for hosts that have a mapping or rules.
    private var views: [String: ClientView] = [:]
    private let logger: Logger
    private var complaints = LogLimiter()

    init(_ logger: Logger) { self.logger = logger }

    func tree(of space: MetadataSpace) -> MetadataTree {
        switch space {
        case .data: data
        case .mapping: mappings
        case .rules: ruleTexts
        }
    }

    func view(of host: String) -> ClientView? {
        if let view = views[host] { return view }
        let names = [Name(host.utf8)] + (spellings[host] ?? []).ordered { $0.lexicographicallyPrecedes($1) }
        let view = ClientView(mapping: names.compactMap { mappings.root.children[$0] }.first, rules: names.compactMap { rules[$0] }.first)
        views[host] = view
        return view
    }

    func apply(_ change: MetadataChange) -> [MetadataEffect] {
        let path = MetadataPath(change.key)
        guard let name = path.names.first else { return [] }
        guard !path.isTooDeep else {
            complain("a key is left out, because its path has more than \(MetadataPath.depthMax) names", about: change.key)
            return []
        }
        let changed: [MetadataPath]
        switch change.kind {
        case .put(let value): changed = tree(of: change.space).set(change.key, at: path, to: value)
        case .delete: changed = tree(of: change.space).set(change.key, at: path, to: nil)
        case .touch: return change.space == .data ? [.data(path)] : HostAddress(name).map { [.host($0.text, isSeen: false)] } ?? []
        }
        guard change.space != .data, !changed.isEmpty else { return changed.map(MetadataEffect.data) }
        if change.space == .rules { rules[name] = ruleTexts.root.children[name].map { parseRules($0.value ?? [], of: name) } }
        guard let host = HostAddress(name)?.text else { return [] }
        if !host.utf8.elementsEqual(name) { noteSpelling(name, of: host) }
        views[host] = nil
        return [.host(host, isSeen: true)]
    }

    /// The name under which a host has its mapping or rules, if that is another spelling of this address. A write to `name` would have no effect.
    func otherSpelling(of name: Name, in space: MetadataSpace) -> Name? {
        let hosts = tree(of: space).root.children
        guard space != .data, hosts[name] == nil, let host = HostAddress(name)?.text else { return nil }
        return ([Name(host.utf8)] + (spellings[host] ?? [])).first { hosts[$0] != nil }
    }

    private func noteSpelling(_ name: Name, of host: String) {
        var names = spellings[host] ?? []
        if mappings.root.children[name] != nil || rules[name] != nil { names.insert(name) } else { names.remove(name) }
        spellings[host] = names.isEmpty ? nil : names
    }

    /// Rules that cannot be read allow nothing: without them the host could read its mapped paths, which they may be meant to forbid.
    private func parseRules(_ text: [UInt8], of host: Name) -> AccessTree {
        do throws(MetadFailure) { return AccessTree(try AccessTree.Rule.list(ValueTree(body: Bytes(text)))) } catch {
            complain("a host may read nothing until its rules are written again: \(error.message)", about: host)
            return AccessTree([])
        }
    }

    private func complain(_ message: String, about key: [UInt8]) {
        guard complaints.admit(now: Clock.now) != nil else { return }
        logger.warn(message, ["key": .string(String(decoding: key.prefix(200), as: UTF8.self))])
    }
}
