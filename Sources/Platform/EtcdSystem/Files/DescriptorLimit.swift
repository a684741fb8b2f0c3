import CEtcdSystem

/// The number of descriptors that the process may have.
package enum DescriptorLimit {
    /// Raises the soft limit on open descriptors to the hard one and returns it.
    package static func raise() throws(SystemError) -> Int {
        var limit = rlimit()
        guard unsafe getrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit) == 0 else { throw .last("getrlimit") }
        if limit.rlim_cur < limit.rlim_max {
            limit.rlim_cur = limit.rlim_max
            if unsafe setrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit) != 0 {
                unsafe _ = getrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit)
            }
        }
        return Int(clamping: limit.rlim_cur)
    }

    /// How many may be open now.
    package static var current: Int {
        var limit = rlimit()
        unsafe _ = getrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit)
        return Int(clamping: limit.rlim_cur)
    }
}

/// Which part of a process's descriptors its listeners may use for connections.
///
/// Each listener gets a share of its own, so that strangers at one never keep others out at another. What is kept back is for files, and for
/// connections that the process opens itself.
package struct DescriptorBudget: Sendable {
    /// limits.tsv, "file descriptors kept back".
    package static let keptBack = 150

    /// Connections that no listener has yet.
    package private(set) var left: Int

    /// Nil: the limit is too low for any connection.
    package init?(limit: Int) {
        guard limit > Self.keptBack else { return nil }
        left = limit - Self.keptBack
    }

    /// Takes one `part`-th of what is left, but not more than `countMax`.
    package mutating func take(part: Int, countMax: Int = .max) -> Int {
        let share = min(countMax, max(1, left / part))
        left = max(1, left - share)
        return share
    }
}
