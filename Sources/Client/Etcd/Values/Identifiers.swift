/// A point in the history of the keys. Every write that changes something makes the next one.
public struct Revision: RawRepresentable, Hashable, Comparable, Sendable, ExpressibleByIntegerLiteral, CustomStringConvertible {
    /// The number, to store it or to pass it on as a fencing token.
    public let rawValue: Int64

    /// From its number.
    public init(rawValue: Int64) { self.rawValue = rawValue }
    /// From its number.
    public init(integerLiteral value: Int64) { rawValue = value }

    /// The one after this: where a watch begins that continues a read.
    public var next: Revision { Revision(rawValue: rawValue == .max ? .max : rawValue + 1) }
    /// In decimal.
    public var description: String { String(rawValue) }
    /// Earlier.
    public static func < (first: Revision, second: Revision) -> Bool { first.rawValue < second.rawValue }
}

/// Names a lease.
public struct LeaseID: RawRepresentable, Hashable, Sendable, CustomStringConvertible {
    /// Never 0.
    public let rawValue: Int64

    /// From its number.
    public init(rawValue: Int64) { self.rawValue = rawValue }

    /// In hexadecimal, as `etcdctl` takes it.
    public var description: String { String(rawValue, radix: 16) }
}

/// Names a member of the cluster.
public struct MemberID: RawRepresentable, Hashable, Sendable, CustomStringConvertible {
    /// Never 0.
    public let rawValue: UInt64

    /// From its number.
    public init(rawValue: UInt64) { self.rawValue = rawValue }

    /// In hexadecimal, as `etcdctl` takes it.
    public var description: String { String(rawValue, radix: 16) }
}

/// Names a cluster.
public struct ClusterID: RawRepresentable, Hashable, Sendable, CustomStringConvertible {
    /// Never 0.
    public let rawValue: UInt64

    /// From its number.
    public init(rawValue: UInt64) { self.rawValue = rawValue }

    /// In hexadecimal.
    public var description: String { String(rawValue, radix: 16) }
}
