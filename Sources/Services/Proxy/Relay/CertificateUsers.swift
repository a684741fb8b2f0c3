import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import EtcdWire
import Service

/// The logins of clients that their certificates name (`--auth-token`).
///
/// A member takes the name in a certificate for the user, but sees only the proxy's. So the proxy signs a token for that user, as members do
/// after a login, with a key that the members trust. Such a token names the revision of the users and roles. Members say what it is. Go members
/// refuse a token when it has changed: then the proxy asks for it again. Loop's thread.
final class CertificateUsers: GRPCClientCallHandler {
    private let tokens: SignedTokens
    private let channel: Channel
    private let logger: Logger
    private var failures = LogLimiter()
    /// Half of a token's time.
    private let renewalInterval: Interval
    /// Of the users and roles. Members of this suite also accept a greater one than theirs, which serves until the answer comes.
    private(set) var revision: UInt64 = 1 << 53
    private var question: GRPCClientCall?
    private var patience = GrowingLimit(.seconds(5))

    init(_ settings: SignedTokenSettings, _ channel: Channel, _ logger: Logger) throws(StartError) {
        tokens = try SignedTokens(settings, logger: logger)
        self.channel = channel
        self.logger = logger
        renewalInterval = Interval(nanoseconds: settings.lifetime.nanoseconds / 2)
        // Finds out at the start that there is only a public key.
        do { _ = try tokens.sign(user: Self.administrator, revision: 0) } catch { throw StartError("--auth-token: \(error)") }
    }

    private static let administrator = "root"

    /// Nil: the client has no login, and members say what it may not do.
    func token(of user: String) -> (text: String?, renewAt: Instant) {
        let now = Clock.now
        do { return (try tokens.sign(user: user, revision: revision, passwordMark: JSONWebTokens.certificateMark), now + renewalInterval) } catch {
            if let leftOut = failures.admit(now: now) {
                logger.error(
                    "failed to sign a token for a user who authenticated by certificate",
                    ["user": .string(user), "error": .string("\(error)"), "further-ones-not-logged": .int(leftOut)])
            }
            return (nil, now + .seconds(1))
        }
    }

    // MARK: The revision

    func learnRevision() {
        guard question == nil, let token = token(of: Self.administrator).text else { return }
        let call = GRPCClientCall(GRPCMethod.authStatus.path, metadata: ["token": token], self)
        question = call
        call.send(Etcdserverpb.AuthStatusRequest().encoded())
        call.closeSend()
        call.limitSilence(to: patience.value(now: Clock.now), on: channel.loop)
        channel.start(call)
    }

    func received(_ message: Bytes, on call: GRPCClientCall) {
        if let status = try? Etcdserverpb.AuthStatusResponse(decoding: message) { revision = status.authRevision }
    }

    func ended(_ status: GRPCStatus, on call: GRPCClientCall) {
        question = nil
        if status.code == GRPCCode.deadlineExceeded { patience.noteExpiry(now: Clock.now) }
        guard !status.isOK, let leftOut = failures.admit(now: Clock.now) else { return }
        logger.warn(
            "failed to fetch the revision of users and roles; clients that authenticate by certificate may be rejected",
            ["error": .string(status.message), "further-ones-not-logged": .int(leftOut)])
    }
}
