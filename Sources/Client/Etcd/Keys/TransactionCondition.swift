import EtcdClientCore
import EtcdWire

/// A condition of a transaction, such as `.value(of: "state", is: "idle")` or `.version(of: "job", .isLessThan(3))`.
///
/// A key that does not exist has the version and the revisions 0. Every condition on its value is false.
public struct TransactionCondition: Equatable, Sendable {
    /// How an attribute of a key has to relate to an operand.
    public enum Relation<Operand: Sendable>: Sendable {
        case `is`(Operand)
        case isNot(Operand)
        case isLessThan(Operand)
        case isGreaterThan(Operand)
    }

    private let range: KeyRange
    /// Without its keys.
    private var comparison = Etcdserverpb.Compare()
    /// That of the client that has taken a lock, which another client's transaction may name.
    private var ownNamespace: KeyNamespace?

    /// The key exists.
    public static func exists(_ key: some ByteStringConvertible) -> Self { version(of: key, .isGreaterThan(0)) }

    /// The key does not exist.
    public static func absent(_ key: some ByteStringConvertible) -> Self { absent(.key(key)) }

    /// The range has no key.
    public static func absent(_ range: KeyRange) -> Self { Self(range, .version, .is(0)) { .version($0) } }

    /// The key has neither been written nor deleted since it was read.
    public static func unchanged(_ read: KeyValue) -> Self { modRevision(of: read.key, .is(read.modRevision)) }

    /// No key of the range has been created or written after `revision`. It does not notice deletions.
    public static func unwritten(_ range: KeyRange, after revision: Revision) -> Self {
        Self(range, .mod, .isLessThan(revision.next)) { .modRevision($0.rawValue) }
    }

    /// The lock or the leadership has not been lost. A write under this condition is safe however long the process was paused.
    public static func holds(_ lock: HeldLock) -> Self {
        var condition = createRevision(of: lock.key, .is(lock.fencingRevision))
        condition.ownNamespace = lock.client?.namespace
        return condition
    }

    /// The key has this value.
    public static func value(of key: some ByteStringConvertible, is value: some ByteStringConvertible) -> Self {
        self.value(of: key, .is(value.byteString))
    }

    /// Compares the key's value, byte by byte.
    public static func value(of key: some ByteStringConvertible, _ relation: Relation<ByteString>) -> Self {
        Self(.key(key), .value, relation) { .value($0.bytes) }
    }

    /// Compares how often the key has been written since it was created.
    public static func version(of key: some ByteStringConvertible, _ relation: Relation<Int64>) -> Self {
        Self(.key(key), .version, relation) { .version($0) }
    }

    /// Compares the revision in which the key was created.
    public static func createRevision(of key: some ByteStringConvertible, _ relation: Relation<Revision>) -> Self {
        Self(.key(key), .create, relation) { .createRevision($0.rawValue) }
    }

    /// Compares the revision of the key's last change.
    public static func modRevision(of key: some ByteStringConvertible, _ relation: Relation<Revision>) -> Self {
        Self(.key(key), .mod, relation) { .modRevision($0.rawValue) }
    }

    /// Compares the key's lease; nil stands for none.
    public static func lease(of key: some ByteStringConvertible, _ relation: Relation<LeaseID?>) -> Self {
        Self(.key(key), .lease, relation) { .lease($0?.rawValue ?? 0) }
    }

    /// The same condition for every key of a range, instead of the one that it names.
    public func forEveryKey(in range: KeyRange) -> Self { Self(range: range, comparison: comparison) }

    func message(in namespace: KeyNamespace) -> Etcdserverpb.Compare {
        var message = comparison
        let stored = (ownNamespace ?? namespace).stored(range)
        (message.key, message.rangeEnd) = (stored.key, stored.end)
        return message
    }

    private init(range: KeyRange, comparison: Etcdserverpb.Compare) {
        self.range = range
        self.comparison = comparison
    }

    private init<Operand>(
        _ range: KeyRange, _ target: Etcdserverpb.Compare.CompareTarget, _ relation: Relation<Operand>,
        _ encode: (Operand) -> Etcdserverpb.Compare.TargetUnion
    ) {
        self.range = range
        comparison.target = target
        (comparison.result, comparison.targetUnion) =
            switch relation {
            case .is(let operand): (.equal, encode(operand))
            case .isNot(let operand): (.notEqual, encode(operand))
            case .isLessThan(let operand): (.less, encode(operand))
            case .isGreaterThan(let operand): (.greater, encode(operand))
            }
    }
}
