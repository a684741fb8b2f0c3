import CEtcdSystem
import EtcdBase
import Synchronization

/// The open connections of one kind whose other side has shown a certificate. Closes those that newer TLS files no longer accept.
///
/// A connection is added after its handshake and removed before its descriptor is closed, so its reads and writes cost nothing more. It is closed by
/// shutting its socket down, which its own loop sees like any other end. `TLSCredentials` decides when to review. Any thread may use it.
package final class OpenConnections: Sendable {
    /// What closes a connection. Expiry never does.
    package enum Rule: Sendable, Comparable {
        case revocation
        case revocationOrRemovedAuthority
    }

    /// Any thread may use it, because the certificates are only read.
    private final class Entry: @unchecked Sendable {
        /// As the other side has sent them, its own first.
        let chain: [OpenSSLObject]
        /// `createdAt` of the context that has accepted them. Only newer contexts may object.
        let acceptedAt: Instant

        init(_ chain: [OpenSSLObject], acceptedAt: Instant) { (self.chain, self.acceptedAt) = (chain, acceptedAt) }
    }

    private struct State {
        var entries: [Int32: Entry] = [:]
        var lastReview: (context: TLSContext, rule: Rule)?
    }

    private let state: Mutex<State> = .init(State())

    package init() {}

    package var isEmpty: Bool { state.withLock { $0.entries.isEmpty } }

    /// `context` has accepted the chain. Returns why the connection must not be used, if a review has overtaken its handshake.
    func add(_ descriptor: Int32, chain: [OpenSSLObject], acceptedBy context: TLSContext) -> CertificateFault? {
        let entry = Entry(chain, acceptedAt: context.createdAt)
        let review = state.withLock { state in
            state.entries[descriptor] = entry
            return state.lastReview
        }
        guard let review, review.context.createdAt > context.createdAt else { return nil }
        return review.context.objection(toOpenConnection: chain, review.rule)
    }

    func remove(_ descriptor: Int32) { _ = state.withLock { $0.entries.removeValue(forKey: descriptor) } }

    /// Closes the connections that `context` objects to, and returns their number by reason. Repeating a review costs nothing.
    package func review(with context: TLSContext, _ rule: Rule) -> [String: Int] {
        let entries: [Int32: Entry] = state.withLock { state in
            if let last = state.lastReview, last.context.createdAt > context.createdAt || last.context === context && last.rule >= rule { return [:] }
            state.lastReview = (context, rule)
            return state.entries
        }
        var closed: [String: Int] = [:]
        for (descriptor, entry) in entries where entry.acceptedAt < context.createdAt {
            // Signatures are checked without the lock, which handshakes need.
            guard let fault = context.objection(toOpenConnection: entry.chain, rule) else { continue }
            let wasOpen = state.withLock { state in
                // By now the descriptor may belong to another connection.
                guard state.entries[descriptor] === entry else { return false }
                state.entries[descriptor] = nil
                _ = shutdown(descriptor, Int32(SHUT_RDWR))
                return true
            }
            if wasOpen { closed[fault.description, default: 0] += 1 }
        }
        return closed
    }
}
