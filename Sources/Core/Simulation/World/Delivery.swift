import EtcdBase
import Raft
import Replica

/// Something that the network delivers.
enum Delivery {
    case message(Message)
    case input(Replica.Input)
    case request(loop: UInt8, ticket: UInt64, method: RequestMethod, bytes: Bytes, user: ClientIdentity)
    /// A client ends a watch stream.
    case watchClosed(ticket: UInt64)
    /// An answer to a client, on the connection with that number.
    case answer(Answer, connection: UInt32)
}
