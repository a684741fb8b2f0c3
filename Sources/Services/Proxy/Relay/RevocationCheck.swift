import EtcdBase
import EtcdHTTP
import EtcdWire

/// Keeps the clients of a namespace from revoking a lease with keys outside of it, which would delete those keys. Lease IDs can be guessed.
///
/// The relay first asks for the lease's keys, as the same client.
enum RevocationCheck {
    /// The `LeaseTimeToLive` request for a revocation. Nil if that cannot be read.
    static func question(for revocation: Bytes) -> Bytes? {
        guard let request = try? Etcdserverpb.LeaseRevokeRequest(decoding: revocation.span) else { return nil }
        return Etcdserverpb.LeaseTimeToLiveRequest.with { ($0.id, $0.keys) = (request.id, true) }.encoded()
    }

    /// Nil if the lease may be revoked.
    static func refusal(of answer: Bytes, in namespace: Namespace) -> GRPCStatus? {
        if let lease = try? Etcdserverpb.LeaseTimeToLiveResponse(decoding: answer.span), lease.keys.allSatisfy({ namespace.contains($0.rawSpan) }) {
            return nil
        }
        return GRPCStatus(code: GRPCCode.permissionDenied, message: "\(Namespace.refusalText), and this lease has keys outside of it")
    }
}
