import TextFormats

/// A host's mapping and rules at one moment. Decides what a request of that host is answered with, and on which data that depends.
final class ClientView {
    typealias Name = MetadataPath.Name

    indirect enum Mapping {
        case link(MetadataPath)
        case names([Name: Mapping])

        init?(_ node: MetadataTree.Node) {
            if let value = node.value {
                let path = MetadataPath(value)
                // An empty value would give the host everything.
                guard !value.isEmpty, !path.isTooDeep else { return nil }
                self = .link(path)
            } else {
                self = .names(node.children.compactMapValues(Mapping.init))
            }
        }

        var links: [MetadataPath] {
            switch self {
            case .link(let path): [path]
            case .names(let names): names.values.flatMap(\.links)
            }
        }

        /// What the rest of a path below `/self` leads to.
        func following(_ rest: ArraySlice<Name>) -> Mapping? {
            switch self {
            case .link(let path): .link(path.appending(rest))
            case .names(let names): if let first = rest.first { names[first]?.following(rest.dropFirst()) } else { self }
            }
        }
    }

    /// The data on which an answer depends.
    struct Interest {
        var paths: [MetadataPath] = []
        /// The answer is the data at the one path, not an object of several.
        var isDirect = false
    }

    static let selfName = Array("self".utf8)

    private let mapping: Mapping?
    private let access: AccessTree

    /// Nil for a host that has neither.
    init?(mapping node: MetadataTree.Node?, rules: AccessTree?) {
        mapping = node.flatMap { $0.children.isEmpty ? nil : Mapping($0) }
        guard let access = rules ?? mapping.map({ AccessTree(readable: $0.links) }) else { return nil }
        self.access = access
    }

    private init(_ access: AccessTree) { (mapping, self.access) = (nil, access) }

    /// For a poll whose host has no mapping and no rules at present.
    static func nothing() -> ClientView { ClientView(AccessTree([])) }

    private func resolve(_ path: MetadataPath) -> Mapping? {
        path.names.first == Self.selfName ? mapping?.following(path.names.dropFirst()) : .link(path)
    }

    /// Nil: nothing is there, or nothing that the host may read.
    func answer(_ path: MetadataPath, from data: MetadataTree) throws(MetadFailure) -> ValueTree? {
        var reader = TreeReader(data, access)
        guard path.names.isEmpty else { return try resolve(path).flatMap { mapping throws(MetadFailure) in try reader.value(of: mapping) } }
        var members = try reader.value(at: .root)?.children ?? []
        if let mapping, let own = try reader.value(of: mapping) { members = members.filter { $0.key != Self.selfName } + [(Self.selfName, own)] }
        return .byKey(members)
    }

    /// Nil: the rules forbid all of it. A name that is not mapped depends on no data.
    func interest(in path: MetadataPath) -> Interest? {
        switch resolve(path) {
        case nil: Interest()
        case .link(let path)?: path.names.isEmpty || access.position(at: path).isOpen ? Interest(paths: [path], isDirect: true) : nil
        case let names?: Interest(paths: names.links)
        }
    }

    func mayRead(_ path: MetadataPath) -> Bool { access.position(at: path).mayRead }
}

/// Copies the readable part of a tree for one answer, up to a limit. Empty directories are left out.
struct TreeReader {
    /// Of an answer as text, in which each value has its whole path.
    private static let bytesMax = 256 << 20

    private let tree: MetadataTree
    private let access: AccessTree
    private var bytes = 0

    /// Without `access`, everything is readable.
    init(_ tree: MetadataTree, _ access: AccessTree = AccessTree(readable: [.root])) {
        self.tree = tree
        self.access = access
    }

    mutating func value(at path: MetadataPath, pathBytes: Int = 0) throws(MetadFailure) -> ValueTree? {
        guard let node = tree.node(at: path) else { return nil }
        return try value(of: node, access.position(at: path), pathBytes: pathBytes)
    }

    fileprivate mutating func value(of mapping: ClientView.Mapping, pathBytes: Int = 0) throws(MetadFailure) -> ValueTree? {
        switch mapping {
        case .link(let path): return try value(at: path, pathBytes: pathBytes)
        case .names(let names):
            var members: [(key: [UInt8], value: ValueTree)] = []
            for (name, inner) in names {
                if let value = try value(of: inner, pathBytes: pathBytes + name.count + 1) { members.append((name, value)) }
            }
            return .byKey(members)
        }
    }

    private mutating func value(of node: MetadataTree.Node, _ position: AccessTree.Position, pathBytes: Int) throws(MetadFailure) -> ValueTree? {
        guard position.isOpen else { return nil }
        if let value = node.value {
            guard position.mayRead else { return nil }
            bytes += pathBytes + value.count + 32
            guard bytes <= Self.bytesMax else {
                throw MetadFailure(500, "the answer is larger than \(Self.bytesMax >> 20) MiB; ask for a part of it")
            }
            return ValueTree(value[...])
        }
        var members: [(key: [UInt8], value: ValueTree)] = []
        for (name, child) in node.children {
            if let value = try value(of: child, position.entering(name), pathBytes: pathBytes + name.count + 1) { members.append((name, value)) }
        }
        return members.isEmpty ? nil : .byKey(members)
    }
}
