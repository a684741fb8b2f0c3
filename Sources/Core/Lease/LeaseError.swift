/// Why the lessor refuses a request. The texts are etcd's (errors.tsv).
package enum LeaseError: Error, Equatable {
    case notFound
    case alreadyExists
    case ttlTooLarge
    /// Only the leader knows the deadlines of leases, and this member is not the leader.
    case notPrimary
    /// A row of bucket `lease` is damaged. `key` is the row's key in hexadecimal.
    case damagedRow(key: String, reason: String)

    package var message: String {
        switch self {
        case .notFound: "etcdserver: requested lease not found"
        case .alreadyExists: "etcdserver: lease already exists"
        case .ttlTooLarge: "etcdserver: too large lease TTL"
        case .notPrimary: "not a primary lessor"
        case .damagedRow(let key, let reason):
            "bucket lease, key \(key): \(reason)"
        }
    }
}
