import EtcdClientCore
import EtcdWire

/// How keys are read. The defaults give all keys with their values, in ascending order, with every write that was acknowledged before.
public struct ReadOptions: Hashable, Sendable {
    /// The order of the keys in a result. For any other than the default, the server reads the whole range.
    public enum Order: Hashable, Sendable {
        case ascending(Attribute)
        case descending(Attribute)
    }

    /// What keys are sorted by.
    public enum Attribute: Hashable, Sendable { case key, version, createRevision, modRevision, value }

    /// Reads the keys as they were at this revision; nil: now.
    public var revision: Revision?
    /// At most so many keys; nil or less than 1: all.
    public var limit: Int?
    /// Applies before the limit.
    public var order: Order
    /// Reads a member's own copy, which works without a quorum and may be out of date.
    public var serializable: Bool
    /// Leaves the values empty.
    public var keysOnly: Bool
    /// Leaves out the keys, so that the result has only their total.
    public var countOnly: Bool
    /// Only keys that were last changed in these revisions.
    public var modified: ClosedRange<Revision>?
    /// Only keys that were created in these revisions.
    public var created: ClosedRange<Revision>?

    /// Give those that differ from the defaults.
    public init(
        revision: Revision? = nil, limit: Int? = nil, order: Order = .ascending(.key), serializable: Bool = false, keysOnly: Bool = false,
        countOnly: Bool = false, modified: ClosedRange<Revision>? = nil, created: ClosedRange<Revision>? = nil
    ) {
        self.revision = revision
        self.limit = limit
        self.order = order
        self.serializable = serializable
        self.keysOnly = keysOnly
        self.countOnly = countOnly
        self.modified = modified
        self.created = created
    }

    func request(_ range: RawKeyRange) -> Etcdserverpb.RangeRequest {
        .with {
            ($0.key, $0.rangeEnd) = (range.key, range.end)
            $0.revision = revision?.rawValue ?? 0
            $0.limit = Int64(limit ?? 0)
            switch order {
            case .ascending(.key): break
            case .ascending(let attribute): ($0.sortOrder, $0.sortTarget) = (.ascend, Self.target(attribute))
            case .descending(let attribute): ($0.sortOrder, $0.sortTarget) = (.descend, Self.target(attribute))
            }
            ($0.serializable, $0.keysOnly, $0.countOnly) = (serializable, keysOnly, countOnly)
            ($0.minModRevision, $0.maxModRevision) = Self.bounds(modified)
            ($0.minCreateRevision, $0.maxCreateRevision) = Self.bounds(created)
        }
    }

    /// In the protocol 0 means no bound. No key has revision 1, which is that of the empty store.
    private static func bounds(_ revisions: ClosedRange<Revision>?) -> (Int64, Int64) {
        revisions.map { (max($0.lowerBound.rawValue, 0), max($0.upperBound.rawValue, 1)) } ?? (0, 0)
    }

    private static func target(_ attribute: Attribute) -> Etcdserverpb.RangeRequest.SortTarget {
        switch attribute {
        case .key: .key
        case .version: .version
        case .createRevision: .create
        case .modRevision: .mod
        case .value: .value
        }
    }
}
