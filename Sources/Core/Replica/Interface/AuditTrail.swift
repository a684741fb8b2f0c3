import EtcdBase
import StateMachine

/// One call of a client, for the audit log. The texts are references; another thread writes them down.
package struct AuditRecord: Sendable {
    package var method: RequestMethod
    /// The user that the client has proved to be, or else the name in its certificate. Empty if it has proved nothing.
    package var user: Bytes
    /// The client's address and port.
    package var address: Bytes
    /// The request as it came. It may hold values and passwords, which must not be written down.
    package var request: Bytes
    /// The gRPC status of the answer.
    package var code: Int

    package init(method: RequestMethod, user: Bytes, address: Bytes, request: Bytes, code: Int) {
        self.method = method
        self.user = user
        self.address = address
        self.request = request
        self.code = code
    }
}

/// The calls of one client loop from their arrival to their answer. It exists only if the member keeps an audit log. Replica's thread.
package final class AuditTrail {
    /// By ticket.
    private var open: [UInt64: AuditRecord] = [:]
    private var closed: [AuditRecord] = []

    func begin(_ request: Request, _ batch: RequestBatch, user: Bytes) {
        let address = Bytes(batch.block, batch.caller(of: request).address)
        open[request.ticket] = AuditRecord(
            method: request.method, user: user, address: address, request: Bytes(batch.block, request.range), code: 0)
    }

    func end(_ ticket: UInt64, code: Int) {
        guard var record = open.removeValue(forKey: ticket) else { return }
        record.code = code
        closed.append(record)
    }

    /// The calls that were answered since the last time, in the order of their answers.
    package func take() -> [AuditRecord] {
        defer { closed = [] }
        return closed
    }
}

extension RequestMethod {
    /// Requests of other members, parts of a stream and health checks are no calls of a client. A kept-alive lease would fill the log.
    var isAudited: Bool {
        switch self {
        case .leaseKeepAlive, .peerVersion, .peerLeaseKeepAlive, .peerLeaseTimeToLive, .peerLeaseDeadlines, .peerPromote, .peerHashKV,
            .peerDowngradeEnabled, .peerState,
            .probeLinearizable, .probeSerializable, .watchClients, .probeRoot, .v2Statistics, .v2PasswordHash:
            false
        default: true
        }
    }
}

extension Replica {
    /// Notes the beginning of a call, if there is an audit log.
    mutating func audit(_ request: Request, _ batch: RequestBatch, _ responses: ResponseBuilder) {
        guard let audit = responses.audit, request.method.isAudited else { return }
        // A proxy's health check.
        if request.method == .status, batch.isFromProxy(status: request) { return }
        let caller = batch.caller(of: request)
        guard !request.method.isV2 else {
            return audit.begin(request, batch, user: state.v2.nameV2(caller, batch.block, demandsLogin: state.demandsLogin))
        }
        let proved = request.method == .watch ? try? watchUser(of: request, batch) : try? user(caller, in: batch.block)
        audit.begin(request, batch, user: proved?.name ?? Bytes(batch.block, caller.certificateName))
    }
}
