import EtcdBase
import EtcdHTTP
import EtcdWire

/// In whose name calls go to a member: what a client says about itself in the head of a call.
///
/// What clients share, such as a read or a stream of keep-alives, belongs to one caller. So the member checks the permissions of each
/// of them. Loop's thread.
final class CallerIdentity {
    /// No other caller has it, not even an earlier one that said the same.
    let number: UInt64
    let metadata: GRPCMetadata
    private let token: Bytes
    let wantsLeader: Bool
    private let clientAPIVersion: Bytes
    /// When `TokenRefresh` next shows the token to the members. Never, unless it is a simple token.
    var tokenRefreshAt: Instant
    private var heads: [(method: UInt8, head: GRPCRequestHead)] = []

    /// `token`: in the place of that which the client sends.
    init(number: UInt64, _ metadata: borrowing CallMetadata, token ownToken: String? = nil) {
        self.number = number
        token = ownToken.map { Bytes($0) } ?? Bytes(copying: metadata.tokenBytes)
        // A JWT has two dots.
        let isSimpleToken: Bool = token.array.count { $0 == UInt8(ascii: ".") } == 1
        tokenRefreshAt = isSimpleToken ? Instant(nanoseconds: .min) : .distantFuture
        wantsLeader = metadata.hasLeader
        clientAPIVersion = Bytes(copying: metadata.clientAPIVersionBytes)
        // It says that a gateway speaks for its clients. Members then never take the name in the proxy's own certificate for the user.
        var fields: GRPCMetadata = ["grpcgateway-accept": "*/*"]
        if !token.isEmpty { fields.append("token", token.string) }
        if wantsLeader { fields.append("hasleader", "true") }
        if !clientAPIVersion.isEmpty { fields.append("client-api-version", clientAPIVersion.string) }
        self.metadata = fields
    }

    func isCaller(of metadata: borrowing CallMetadata) -> Bool {
        let (token, version) = (self.token, clientAPIVersion)
        return wantsLeader == metadata.hasLeader && token.span.equals(metadata.tokenBytes) && version.span.equals(metadata.clientAPIVersionBytes)
    }

    /// What identifies the caller.
    static func text(_ metadata: borrowing CallMetadata) -> Bytes {
        var text = ByteBuffer(capacity: metadata.tokenBytes.byteCount + metadata.clientAPIVersionBytes.byteCount + 2)
        text.append(metadata.hasLeader ? 1 : 0)
        text.append(metadata.clientAPIVersionBytes)
        text.append(0)
        text.append(metadata.tokenBytes)
        return Bytes(text.freeze())
    }

    /// The head of this caller's calls of a method.
    func head(_ method: GRPCMethod) -> GRPCRequestHead {
        for entry in heads where entry.method == method.rawValue { return entry.head }
        let head = GRPCRequestHead(method.path, metadata)
        heads.append((method.rawValue, head))
        return head
    }
}
