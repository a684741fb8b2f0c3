import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdNetwork
import EtcdSystem

/// Sends requests to one of Amazon's services, one at a time, and retries them. Leaves addresses and signatures to its callers. For one thread.
final class AWSTransport {
    private let context: HTTP1ClientContext
    private let policy: RetryPolicy
    private let logger: Logger
    /// How far the server's clock is ahead of this machine's.
    private var skewSeconds: Int64 = 0

    /// `authorities` names a file that takes the place of those that the system trusts.
    init(_ configuration: AWSConfiguration, authorities: Setting?, proxies: ProxyRules = .environment, logger: Logger) throws(BackupFailure) {
        policy = try RetryPolicy(configuration)
        self.logger = logger
        var security = ClientSecurity()
        security.authoritiesFile = authorities.map { configuration.environment.expanded($0.text) }
        do {
            context = HTTP1ClientContext(try EventLoop(), dialer: try security.makeDialer(application: nil), proxies: proxies)
        } catch { throw authorities?.mistake("\(error)") ?? BackupFailure(.storage, "cannot open connections: \(error)") }
    }

    /// The time for signatures, in seconds since 1970.
    var serverSeconds: Int64 { Clock.wallNanoseconds / 1_000_000_000 + skewSeconds }

    /// One attempt.
    func exchange(
        _ request: HTTP1ClientRequest, with address: WebAddress, upload: S3Exchange.Upload? = nil, target: BackupCopy? = nil
    ) throws(BackupFailure) -> AWSReply {
        var request = request
        request.host = address.hostField
        request.headTimeout = .seconds(120)
        request.silenceTimeout = .seconds(60)
        request.allowsForRoundTrips = true
        let exchange = try BackupFailure.reporting { () throws(FileError) in try S3Exchange(upload, target: target) }
        exchange.run(request, context, address.server)
        if let failure = exchange.fileFailure { throw BackupFailure(failure) }
        let text = String(decoding: exchange.body.span.array, as: UTF8.self)
        return AWSReply(response: exchange.response, failure: exchange.failure, text: text, proxyNote: context.proxyNote(for: address.server))
    }

    /// Makes attempts until one succeeds, fails for good, or is the last one allowed; returns its reply. Each attempt has to sign anew.
    func retrying(_ attempt: () throws(BackupFailure) -> AWSReply) throws(BackupFailure) -> AWSReply {
        let waker = Waker()
        var count = 1
        while true {
            let reply = try attempt()
            guard !reply.isSuccess, count < policy.attemptsMax else { return reply }
            if !correctClock(by: reply) {
                guard reply.isTransient else { return reply }
                let pause = RetryPolicy.pause(after: count, retryAfter: reply.response?.header("retry-after"), random: Entropy.number())
                logger.warn("a request to the storage is retried", ["error": .string(reply.summary), "next-attempt-in": .interval(pause)])
                let end = Clock.now + pause
                while Clock.now < end { waker.park(until: end) }
            }
            count += 1
        }
    }

    /// Servers tolerate at least 5 minutes, so a smaller difference is not the cause of a refusal, unless the server says so.
    private func correctClock(by reply: AWSReply) -> Bool {
        guard let time = reply.timeOfRefusal, abs(time - serverSeconds) > 240 || reply.code == "RequestTimeTooSkewed" else { return false }
        skewSeconds += time - serverSeconds
        logger.warn(
            "the clock of this machine differs from the storage's; correct it, because it determines the timestamps of the backups",
            ["storage-ahead-by": .interval(.seconds(skewSeconds))])
        return true
    }
}
