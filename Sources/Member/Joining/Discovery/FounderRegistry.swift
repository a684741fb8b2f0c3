import EtcdBase
import MemberFlags

/// The founders that have registered under a token.
struct FounderList: Equatable {
    struct Entry: Equatable {
        /// The member's id in hexadecimal.
        var id: String
        /// As in `--initial-cluster`: `name=URL,name=URL`.
        var value: String
    }

    /// How many members the cluster is to have.
    var size: Int
    /// In the order in which they have registered.
    var entries: [Entry]
    /// Names this state: later changes have a greater index.
    var index: UInt64
}

/// Why a registry gives no answer.
enum RegistryFailure: Error, Equatable {
    /// A later attempt may succeed.
    case passing(String)
    /// Somebody has to do something, which the text says.
    case final(String)
    /// The cluster has all its members, and this one is not among them.
    case full(String, [EtcdConfiguration.Member])
}

/// Where founders register under a token, in either of etcd's protocols.
protocol FounderRegistry {
    /// The token and its place, for messages.
    var place: String { get }

    func read() throws(RegistryFailure) -> FounderList
    /// Adds an entry behind those that are there. Harmless when it is there already.
    func register(_ entry: FounderList.Entry) throws(RegistryFailure)
    /// Returns when something has changed after `index`, or after a while.
    func waitForChange(after index: UInt64) throws(RegistryFailure)
    /// Lets this time pass.
    func pause(_ interval: Interval)
    func close()
}
