import EtcdBase
import EtcdPlatform
import Synchronization

/// Finds the connection that has to go when a supply of a `ServerGroup` runs short. Any thread may use it.
///
/// No server can look at the connections of another. So each reports what the hosts of its clients hold, and the one whose report shows that the
/// connection is its own closes it. Servers that have nothing to do are woken for their report.
final class Shortages: Sendable {
    enum Decision {
        /// The largest connection of this host, by the server that has asked.
        case close(ObjectIdentifier)
        /// These have to report, or to close one of theirs.
        case wake([ServerSeat])
    }

    private struct Report {
        var shares: [HostShare]
        var at: Instant
    }

    /// Older reports are from an earlier shortage.
    private static let reportAgeMax = Interval.seconds(1)

    private let reports = Mutex<[SharedSupply: [ObjectIdentifier: Report]]>([:])

    /// `seats`: all servers of the group.
    func report(_ shares: [HostShare], of supply: SharedSupply, bound: Int, from seat: ServerSeat, among seats: [ServerSeat], now: Instant)
        -> Decision
    {
        reports.withLock { reports in
            var present = reports[supply] ?? [:]
            present[ObjectIdentifier(seat)] = Report(shares: shares, at: now)
            reports[supply] = present
            var all: [(seat: ServerSeat, share: HostShare)] = []
            var silent: [ServerSeat] = []
            for seat in seats {
                if let report = present[ObjectIdentifier(seat)], now - report.at < Self.reportAgeMax {
                    for share in report.shares { all.append((seat, share)) }
                } else {
                    silent.append(seat)
                }
            }
            guard silent.isEmpty else { return .wake(silent) }
            guard let position = HostShare.toRelieve(all.map(\.share), bound: bound) else { return .wake([]) }
            guard all[position].seat === seat else { return .wake([all[position].seat]) }
            // The next decision needs new reports.
            reports[supply] = nil
            return .close(all[position].share.host)
        }
    }
}
