import EtcdBase

/// How often a request is sent, and the exponential backoff with jitter between the attempts. Pure functions.
struct RetryPolicy {
    /// The first one included.
    let attemptsMax: Int
    private static let firstPauseMilliseconds: Int64 = 500
    private static let pauseMillisecondsMax: Int64 = 20_000

    init(_ configuration: AWSConfiguration) throws(BackupFailure) {
        let mode = try configuration["retry_mode"]?.choice(of: "legacy", "standard", "adaptive") ?? "legacy"
        guard let setting = configuration["max_attempts"] else {
            attemptsMax = mode == "legacy" ? 5 : 3
            return
        }
        guard let count = Int(setting.text), count >= 0 else { throw setting.mistake("must be a number of attempts, such as 5") }
        attemptsMax = max(count, 1)
    }

    /// From half of the backoff to all of it, and at least what the server's `Retry-After` asks for. Attempts count from 1.
    static func pause(after attempt: Int, retryAfter: String?, random: UInt64) -> Interval {
        let backoff = Interval.milliseconds(firstPauseMilliseconds).backedOff(times: attempt - 1, upTo: .milliseconds(pauseMillisecondsMax))
            .milliseconds
        let asked = Int64(retryAfter.flatMap { UInt32($0) } ?? 0) * 1000
        return .milliseconds(max(backoff - Int64(random % UInt64(backoff / 2)), min(asked, pauseMillisecondsMax)))
    }
}
