import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import EtcdWire

/// Leases whose end the client sees to itself, also when their task is cancelled or the client is closed.
extension EtcdClient {
    /// The client chooses the id, so that it can repeat the request, and revoke a lease of which it has not heard. After a grant with `isOwned`,
    /// `release` has to be called.
    func grant(_ timeToLive: Duration, isOwned: Bool) async throws(EtcdError) -> TimedLease {
        let message = try Self.grantRequest(LeaseID(rawValue: .random(in: 1...Int64.max)), timeToLive)
        let trace: Trace? = beginTrace(.leaseGrant)
        do {
            let lease: TimedLease = try await grant(message, fields: trace?.fields, isOwned: isOwned)
            trace?.end(nil)
            return lease
        } catch {
            trace?.end(error)
            throw error
        }
    }

    private func grant(_ message: Etcdserverpb.LeaseGrantRequest, fields: GRPCMetadata?, isOwned: Bool) async throws(EtcdError) -> TimedLease {
        let (id, sentAt, deadline) = (LeaseID(rawValue: message.id), Clock.now, deadline)
        return try await thread.perform { engine, request in
            engine.unsettleLease()
            // The id is chosen here, so the lease is recognized in the refusal of a second attempt.
            engine.channel.unary(
                .leaseGrant, message.encoded(), deadline: deadline, needsLeader: true, repeatable: true, patience: .seconds(1), fields: fields
            ) { outcome in
                var seconds = message.ttl
                do throws(ClientError) {
                    seconds = try Etcdserverpb.LeaseGrantResponse(answer: outcome.mapError(engine.endpoints.explain)).ttl
                } catch {
                    guard error.known == .leaseExist else {
                        request.finish(.failure(EtcdError(error)))
                        return EtcdError(error, writes: true).outcome == .notDone
                            ? engine.settleLease() : engine.revoke(id, within: .seconds(seconds))
                    }
                }
                guard request.isWaiting else { return engine.revoke(id, within: .seconds(seconds)) }
                request.finish(.success(TimedLease(id: id, timeToLive: .seconds(seconds), renewedAt: sentAt)))
                if !isOwned { engine.settleLease() }
            }
        }
    }

    /// Revokes an owned lease, also in a cancelled task. With `waits` it returns when that is done, or after the timeout.
    func release(_ lease: TimedLease, waits: Bool) async {
        let deadline = waits ? deadline : Clock.now
        await withCheckedContinuation { (continuation: CheckedContinuation<Void, Never>) in
            let isPosted = thread.queue.post { engine in
                let waiter = BoundedWait(engine, until: deadline) { continuation.resume() }
                engine.revoke(lease.id, within: lease.timeToLive, then: waiter.end)
            }
            if !isPosted { continuation.resume() }
        }
    }

    /// Runs `body` in a task that is cancelled before the lease can have ended. `caller` gives the client for the grant and for the release.
    func withTenure<Result: Sendable>(
        _ timeToLive: Duration, caller: (() -> EtcdClient)? = nil, _ body: @escaping @Sendable (Tenure) async throws -> Result
    ) async throws -> Result {
        var lease = try await (caller?() ?? self).grant(timeToLive, isOwned: true)
        do {
            // The grant may have waited for an election.
            if Clock.now > lease.renewalDue { lease = try await renew(lease.id) }
        } catch {
            await release(lease, waits: false)
            throw error
        }
        let tenure = Tenure(lease)
        if !thread.queue.post({ [lease] engine in tenure.begin(on: engine, lease) }) { tenure.lose(.closed) }
        let result = await tenure.run { try await LeaseThread.$holders.withValue(LeaseThread.holders + [thread.leases]) { try await body(tenure) } }
        let loss = tenure.end()
        thread.queue.post { _ in tenure.stopRenewing() }
        // After a loss the cluster is likely to be away.
        await (caller?() ?? self).release(lease, waits: loss == nil || loss?.reason == .closed)
        if let loss { throw loss }
        return try result.get()
    }
}

extension ClientEngine {
    /// Revokes a lease that is counted as unsettled. After `lifetime` it gives up: the lease has expired then, or will soon after an outage.
    func revoke(_ id: LeaseID, within lifetime: Interval, then done: @escaping () -> Void = {}) {
        let message = Etcdserverpb.LeaseRevokeRequest.with { $0.id = id.rawValue }.encoded()
        let limit = Clock.now + lifetime

        // The first attempts are short, because a leader that is frozen does not fail them.
        func attempt(timeout: Interval) {
            // A lease that is gone is as good as a revoked one.
            channel.unary(
                .leaseRevoke, message, deadline: .distantFuture, silenceMax: timeout, needsLeader: true, repeatable: true, patience: .seconds(1)
            ) {
                [self] outcome in
                if case .failure(let status) = outcome, status.message != GRPCError.leaseNotFound.text {
                    if status.isPassing, Clock.now < limit { return attempt(timeout: timeout.backedOff(upTo: .seconds(8))) }
                    log(.warning, "the lease \(id) could not be revoked, and is left to expire: \(status.message)")
                }
                done()
                settleLease()
            }
        }
        attempt(timeout: .seconds(1))
    }
}
