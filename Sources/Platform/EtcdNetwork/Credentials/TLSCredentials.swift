import EtcdBase
import EtcdSystem
import Synchronization

/// The TLS settings of one kind of listener or outgoing connection, with what their files hold at present. Any thread may use it.
///
/// Looks at the files at most once a second, when a connection begins or a metric is read, and loads them again when one has changed: a
/// new certificate, key, authority or revocation list is in force without a restart. Files that cannot be used leave the old contents in
/// force. With a `closingRule`, `watch` also closes the open connections that the new files no longer accept.
package final class TLSCredentials: Sendable {
    private struct State {
        var settings: TLSSettings
        var context: TLSContext?
        /// Of the files as they were just before the last attempt to load them.
        var stamps: [Files.Stamp?] = []
        var checkedAt = Instant(nanoseconds: .min)
        /// Of the last attempt to load them.
        var triedAt = Instant(nanoseconds: .min)
        /// When it was last asked whether a self-signed certificate is due for renewal.
        var renewalCheckedAt = Instant(nanoseconds: .min)
        /// Why what the files hold now is not in force.
        var fault: TLSError?
        /// From this time on, the trusted authorities count as completely written.
        var authoritiesSettleAt: Instant = .distantFuture
    }

    private let role: TLSContext.Role
    /// What the credentials are for, as log lines name it.
    private let purpose: String
    private let logger: Logger
    private let state: Mutex<State>
    /// Nil: open connections are never checked again.
    private let closingRule: OpenConnections.Rule?
    private let openConnections: OpenConnections = .init()
    /// A CA file that is being written can end between two blocks, and then looks complete. Only time tells it from a file without that CA.
    private static let settlingTime: Interval = .seconds(5)
    private static let pause = Interval.seconds(1)
    /// Between two attempts to renew a self-signed certificate.
    private static let retryPause = Interval.seconds(60)
    /// A context is made anew after this time, and with it the keys of the tickets by which clients resume their sessions.
    private static let lifetime = Interval.seconds(86_400)
    private static let warningDays = 14.0

    /// Reads no file yet.
    package init(_ role: TLSContext.Role, _ settings: TLSSettings, purpose: String, closing closingRule: OpenConnections.Rule? = nil, logger: Logger)
    {
        self.role = role
        self.closingRule = closingRule
        state = Mutex(State(settings: settings))
        self.purpose = purpose
        self.logger = logger
    }

    /// What is in force now. Fails only as long as the files could never be used.
    @discardableResult
    package func current(now: Instant = Clock.now) throws(TLSError) -> TLSContext {
        try state.withLock { state throws(TLSError) in
            if let context = state.context, now < state.checkedAt + TLSCredentials.pause { return context }
            state.checkedAt = now
            return try loadIfChanged(&state, now: now)
        }
    }

    private func loadIfChanged(_ state: inout State, now: Instant) throws(TLSError) -> TLSContext {
        renewIfDue(&state, now: now)
        // Taken before reading: a change in between is seen the next time.
        let stamps = state.settings.files.map { Files.stamp($0) }
        let isChanged = stamps != state.stamps
        // Rejected files are tried again without a change: the reason may lie elsewhere, such as in a missing passphrase. Not at each
        // look, since every passphrase costs the derivation of a key.
        let pause = state.fault == nil ? TLSCredentials.lifetime : Interval.seconds(5)
        if let context = state.context, !isChanged, now < state.triedAt + pause { return context }
        let isAsked = state.triedAt == Instant(nanoseconds: .min)
        state.stamps = stamps
        state.triedAt = now
        do throws(TLSError) {
            let made = try TLSContext(role, state.settings, openConnections: closingRule == nil ? nil : openConnections)
            log(made, state.settings.files, isFirst: state.context == nil, isChanged: isChanged || state.fault != nil)
            let wasComplete = state.fault == nil && state.context?.hasCutOffAuthorities == false
            if !wasComplete || state.context?.hasSameAuthorities(as: made) != true { state.authoritiesSettleAt = now + TLSCredentials.settlingTime }
            state.context = made
            state.fault = nil
            return made
        } catch {
            guard let context = state.context else { throw error }
            let isNews = isChanged || isAsked || state.fault?.description != error.description
            state.fault = error
            guard isNews else { return context }
            logger.error(
                "changed TLS files cannot be used; keeping the previously loaded files",
                ["purpose": .string(purpose), "error": .string(error.description)])
            return context
        }
    }

    /// Looks at a self-signed certificate once a minute, and when its files have changed. The date in it counts, because the monotonic clock
    /// stands still while a machine is suspended.
    private func renewIfDue(_ state: inout State, now: Instant) {
        guard let identity = state.settings.identity, identity.renewalYears != nil,
            now >= state.renewalCheckedAt + TLSCredentials.retryPause || state.settings.files.map({ Files.stamp($0) }) != state.stamps
        else { return }
        state.renewalCheckedAt = now
        do throws(TLSError) {
            guard try SelfSignedCertificate.renewIfDue(identity) else { return }
            logger.info("renewed the self-signed certificate", ["file": .string(identity.certificateFile)])
        } catch {
            logger.warn("the self-signed certificate cannot be renewed now; renewal will be retried", ["error": .string(error.description)])
        }
    }

    private func log(_ context: TLSContext, _ files: [String], isFirst: Bool, isChanged: Bool) {
        guard let expiry = context.expiry else { return }
        let left = expiry - Clock.now
        let days = left.seconds / 86_400
        let fields: KeyValuePairs<String, LogValue> = [
            "purpose": .string(purpose), "subject": .string(context.subject), "files": .strings(files),
            "days-until-expiry": .int(left.nanoseconds / 86_400_000_000_000),
        ]
        if isFirst || isChanged { logger.info(isFirst ? "loaded TLS files" : "loaded changed TLS files; new connections use them", fields) }
        if days < TLSCredentials.warningDays {
            logger.warn(days < 0 ? "the TLS certificate has expired" : "the TLS certificate expires soon; replace it", fields)
        }
    }

    /// Puts these settings in force, and looks at their files now. As long as they cannot be used, the earlier ones stay in force.
    package func use(_ settings: TLSSettings) {
        state.withLock { state in
            if settings != state.settings || state.fault != nil {
                state.settings = settings
                state.triedAt = Instant(nanoseconds: .min)
            }
            state.checkedAt = Instant(nanoseconds: .min)
        }
        _ = try? current()
    }

    /// For files that this process has written itself, which are complete: puts them in force now, also for open connections.
    package func reload() {
        use(state.withLock { $0.settings })
        state.withLock { $0.authoritiesSettleAt = Instant(nanoseconds: .min) }
        reviewOpenConnections(now: Clock.now)
    }

    /// Starts a thread that reviews the open connections of `all` once a second, until the process ends.
    package static func watch(_ all: [TLSCredentials]) throws(SystemError) {
        try Thread.start(name: "certificates") {
            let waker = Waker()
            while true {
                waker.park(until: Clock.now.nextWholeSecond)
                for credentials in all where !credentials.openConnections.isEmpty { credentials.reviewOpenConnections(now: Clock.now) }
            }
        }.detach()
    }

    /// A revocation applies immediately, because no part of a list revokes more than the whole list. A missing CA applies once its file is complete.
    func reviewOpenConnections(now: Instant) {
        guard let closingRule else { return }
        let (context, isComplete): (TLSContext?, Bool) = state.withLock { state in
            // `checkedAt` stays as it is, so that this look does not delay the next one of a new connection.
            let context = try? loadIfChanged(&state, now: now)
            return (context, state.fault == nil && context?.hasCutOffAuthorities == false && now >= state.authoritiesSettleAt)
        }
        guard let context else { return }
        for (reason, count) in openConnections.review(with: context, isComplete ? closingRule : .revocation) {
            logger.warn(
                "closed connections whose certificate is no longer accepted",
                ["purpose": .string(purpose), "connections": .int(count), "reason": .string(reason)])
        }
    }

    /// There is an own certificate.
    package var hasIdentity: Bool { state.withLock { $0.settings.identity != nil } }

    /// Days until the own certificate expires, with a fraction; negative afterwards. Nil without a certificate.
    package var daysUntilExpiry: Double? {
        guard let expiry = (try? current())?.expiry else { return nil }
        return (expiry - Clock.now).seconds / 86_400
    }

    /// What the files hold now cannot be used, and their earlier contents are in force.
    package var isOutdated: Bool {
        _ = try? current()
        return state.withLock { $0.fault != nil }
    }
}
