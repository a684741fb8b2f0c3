import MemberFlags

/// Why the members of a new cluster cannot be found. The text is for the operator and says what to do.
package struct DiscoveryError: Error, Equatable, CustomStringConvertible {
    package let description: String
    /// The members of a cluster that this one has come too late for; none after any other error.
    package let founders: [EtcdConfiguration.Member]

    package init(_ description: String, founders: [EtcdConfiguration.Member] = []) {
        self.description = description
        self.founders = founders
    }
}
