import EtcdClientCore
import EtcdHTTP

/// Sends unary calls to the same member for as long as the channel offers it, like etcd's `--proxy`. A serializable read then sees the
/// client's earlier writes. Loop's thread.
final class MemberAffinity {
    private let channel: Channel
    private var current: ObjectIdentifier?

    init(_ channel: Channel) { self.channel = channel }

    func nextMember() -> (connection: GRPCClientConnection, callIndex: UInt64)? {
        // The channel offers its best members in turn.
        for _ in 0..<(current == nil ? 0 : channel.configuration.endpoints.count) {
            if let member = channel.nextMember(), ObjectIdentifier(member.connection) == current { return member }
        }
        let member: (connection: GRPCClientConnection, callIndex: UInt64)? = channel.nextMember()
        current = member.map { ObjectIdentifier($0.connection) }
        return member
    }

    /// Moves on to another member after a call has failed on this connection.
    func leave(_ connection: GRPCClientConnection) { if current == ObjectIdentifier(connection) { current = nil } }
}
