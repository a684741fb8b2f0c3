import EtcdBase
import StateMachine

/// Decides when a member shrinks its file by itself (`--auto-defrag`).
///
/// ```
///   idle ─the file has been too large for a while─▶ asking ─it has the turn─▶ running ─▶ idle
/// ```
struct AutoDefragmenter {
    enum Need {
        case none
        /// The file wastes space, or sets off etcd's usual alerts.
        case worthwhile
        /// The size of the file keeps writes out.
        case urgent

        private static let largeFileBytes: Int64 = 64 << 20
        private static let gainBytesMin: Int64 = 1 << 20

        /// `isInTheWay`: the file has twice the quota.
        init(fileBytes: Int64, bytesInUse: Int64, quotaBytes: Int64, isInTheWay: Bool, isDiskLow: Bool) {
            let free = fileBytes - bytesInUse
            let isMostlyFree = free > bytesInUse
            // Alerts that were written for etcd compare the whole file with the quota.
            let looksFull = quotaBytes > 0 && fileBytes > quotaBytes / 10 * 9 && free > fileBytes / 10
            if free < Self.gainBytesMin {
                self = .none
            } else if isMostlyFree, isInTheWay || isDiskLow {
                self = .urgent
            } else {
                self = isMostlyFree && fileBytes >= Self.largeFileBytes || looksFull ? .worthwhile : .none
            }
        }
    }

    enum Step: Equatable {
        case tell(MemberNote)
        case start
    }

    private enum Phase {
        case idle
        case asking(until: Instant)
        case running(since: Instant, renewAt: Instant)
    }

    private var phase = Phase.idle
    private var neededSince: Instant?
    /// After the last one. An urgent need does not wait for this …
    private var restsUntil = Instant(nanoseconds: 0)
    /// … but for this, after one that has failed or not helped.
    private var retriesAt = Instant(nanoseconds: 0)
    private var retryPause = AutoDefragmenter.retryPauseMin

    /// Free space that new writes soon take again is not worth a copy of the database.
    private static let delay = Interval.seconds(15)
    private static let renewal = Interval.seconds(2)
    private static let retryPauseMin = Interval.seconds(5)
    private static let retryPauseMax = Interval.seconds(600)
    /// A member spends at most this part of its time on it.
    private static let restFactor: Int64 = 20

    /// With every tick. `isReady`: nothing else stands against a start.
    mutating func step(_ need: Need, isReady: Bool, holder: MemberID?, me: MemberID, now: Instant) -> Step? {
        switch phase {
        case .idle:
            neededSince = need == .none ? nil : neededSince ?? now
            guard let neededSince, isReady, holder == nil, retriesAt <= now else { return nil }
            guard need == .urgent || now - neededSince >= Self.delay && restsUntil <= now else { return nil }
            phase = .asking(until: now + DefragmentationTurn.lifetime)
            return .tell(.wantsTurn)
        case .asking(let until):
            guard holder == me, isReady else {
                if holder != nil && holder != me || until <= now { phase = .idle }
                return nil
            }
            phase = .running(since: now, renewAt: now + Self.renewal)
            return .start
        case .running(let since, let renewAt):
            guard renewAt <= now else { return nil }
            phase = .running(since: since, renewAt: now + Self.renewal)
            return .tell(.usesTurn)
        }
    }

    /// `hasHelped`: there is no need any more.
    mutating func finished(hasHelped: Bool, now: Instant) {
        guard case .running(let since, _) = phase else { return }
        (phase, neededSince) = (.idle, nil)
        restsUntil = now + (now - since).scaled(by: Self.restFactor)
        if !hasHelped { retriesAt = now + retryPause }
        retryPause = hasHelped ? Self.retryPauseMin : min(retryPause.scaled(by: 2), Self.retryPauseMax)
    }
}
