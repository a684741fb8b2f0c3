import EtcdWire

/// A lease that is kept alive: renewed when a third of its time has passed, over whichever member answers, until it is cancelled or
/// gone.
///
/// The client has no thread of its own: a lease is renewed while a call, a watch or this waits. A program that does nothing of
/// the kind for longer than two thirds of the lease's time calls `next(within: 0)` now and then.
public final class LeaseKeepAlive {
    private let client: BlockingClient
    private var keeper: LeaseKeeper?
    private var renewals: [Int64] = []
    private var failure: ClientError?

    init(_ client: BlockingClient, _ id: Int64) {
        self.client = client
        keeper = client.keepAlive(id) { [weak self] outcome in self?.take(outcome) }
    }

    deinit { keeper?.cancel() }

    /// The seconds that the lease lives from its next renewal on, waiting for that at most `seconds` (nil: for ever). Nil when there
    /// was none in that time. Throws when the lease is gone, revoked or run out because no server answered (`isLeaseNotFound`), or
    /// when it may not be renewed, and when the client is closed (`isCancelled`); then it stays so. After `cancel` it returns nil at once.
    public func next(within seconds: Double? = nil) throws(ClientError) -> Int64? {
        try client.next(within: seconds, isCancelled: { keeper == nil }) {
            renewals.isEmpty ? failure.map { .failure($0) } : .success(renewals.removeFirst())
        }
    }

    /// Renews it no longer. Harmless when it is over.
    public func cancel() {
        keeper?.cancel()
        keeper = nil
    }

    private func take(_ outcome: LeaseKeeper.Outcome) {
        switch outcome {
        // Only the last one counts; the caller may never ask.
        case .alive(let response): renewals = [response.ttl]
        case .expired: failure = ClientError(GRPCError.leaseNotFound)
        case .failed(let error): failure = error
        }
    }
}
