import EtcdBase
import EtcdClientCore
import EtcdNetwork
import EtcdSystem

/// Looks up the DNS records of the members again and again. Loop's thread.
final class RecordsFollower: TimerHandler {
    private let records: MemberSource.Records
    private let loop: EventLoop
    private let resolver: Resolver
    private let found: (ClusterRecords) -> Void

    /// DNS servers and caches are slow to follow changes in any case.
    private static let pause = Interval.seconds(10)

    /// `found` gets all that the servers answer, failures too.
    init(_ records: MemberSource.Records, _ loop: EventLoop, _ found: @escaping (ClusterRecords) -> Void) {
        self.records = records
        self.loop = loop
        self.found = found
        resolver = Resolver(loop)
    }

    func look() {
        ClusterRecords.ask(.client, domain: records.domain, suffix: records.suffix, resolver) { [weak self] answer in
            guard let self else { return }
            _ = loop.schedule(Clock.now + Self.pause, self)
            found(answer)
        }
    }

    func timerFired(_ tag: UInt64, now: Instant) { look() }
}
