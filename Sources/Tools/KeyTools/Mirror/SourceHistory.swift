import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import EtcdWire

/// Detects that a mirror's source was restored, even if the restore has raised the revision and therefore looks like a compaction.
///
/// Each revision needs its own log entry, so the log index minus the revision never decreases within one history. A restore begins a new log, and a
/// revision bump or a forced failover adds revisions without entries. This also holds for upstream etcd.
struct SourceHistory {
    /// The revision at the last check.
    private var revision: Int64 = 0
    /// A lower bound of the log index minus the revision, for all states after `revision`.
    private var idleEntries: Int64 = .min

    /// Zero while it is not known.
    private var clusterID: UInt64 = 0
    private var origin: UInt64 = 0

    /// The source has rejected the request for its status, so a restore with a revision bump cannot be told from a compaction.
    var lacksStatus: Bool { idleEntries == .min }

    /// Whether the source has been restored since the last call. `range` contains keys that the mirror may read.
    mutating func checkForRestore(of source: MirrorEnd, reading range: RawKeyRange) throws(ClientError) -> Bool {
        // The index is read before the revision, which makes their difference a lower bound.
        let status: Etcdserverpb.StatusResponse? = try Self.status(of: source)
        var options = GetOptions()
        options.countOnly = true
        let current: Int64 = try source.ask { client throws(ClientError) in try client.get(range, options) }.header.revision
        let hasOtherID: Bool = Self.update(&clusterID, to: status?.header?.clusterID ?? 0)
        let hasOtherOrigin: Bool = Self.update(&origin, to: try source.ask(Self.origin))
        let isRestored: Bool = hasOtherID || hasOtherOrigin || current < revision || status.map(hasTooFewEntries) == true
        revision = current
        idleEntries = status.map { saturatingDifference(Int64(clamping: $0.raftAppliedIndex), current) } ?? .min
        return isRestored
    }

    /// Returns whether a known value has changed.
    private static func update(_ known: inout UInt64, to seen: UInt64) -> Bool {
        guard seen != 0 else { return false }
        let earlier: UInt64 = exchange(&known, with: seen)
        return earlier != 0 && earlier != seen
    }

    /// Identifies the data with which the source began, even after new writes have passed the old revision. Upstream etcd does not report it.
    private static func origin(_ client: BlockingClient) throws(ClientError) -> UInt64 {
        var outcome: Result<Bytes, GRPCStatus>?
        client.channel.unary(.status, TrackedCall.statusRequest, deadline: min(client.deadline, Clock.now + .seconds(30))) { outcome = $0 }
        while outcome == nil { client.loop.turn() }
        if case .failure(let status) = outcome, status.isPassing { throw ClientError(status: status) }
        return outcome.flatMap { try? Etcdserverpb.StatusResponse(answer: $0) }?.lineage?.origin ?? 0
    }

    private func hasTooFewEntries(_ status: Etcdserverpb.StatusResponse) -> Bool {
        guard let reached = status.header?.revision, reached > revision else { return false }
        return saturatingDifference(Int64(clamping: max(status.raftIndex, status.raftAppliedIndex)), reached) < idleEntries
    }

    /// Nil if the source rejects the request. Some upstream releases allow it only for root.
    private static func status(of source: MirrorEnd) throws(ClientError) -> Etcdserverpb.StatusResponse? {
        // A member answers this without a quorum, so the answer does not show that the source works.
        let wasKnown: Bool = source.isKnown
        defer { source.isKnown = wasKnown }
        return try source.ask { client throws(ClientError) -> Etcdserverpb.StatusResponse? in
            do throws(ClientError) {
                return try client.call(.status, Etcdserverpb.StatusRequest(), returning: Etcdserverpb.StatusResponse.self)
            } catch {
                if error.isUnavailable || error.isTimeout { throw error }
                return nil
            }
        }
    }
}
