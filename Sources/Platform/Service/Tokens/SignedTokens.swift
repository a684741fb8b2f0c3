import CommandLine
import EtcdBase
import EtcdSystem
import Synchronization

/// Tokens with a signature (`--auth-token jwt,…`), made and checked with the keys that their files hold now. Any thread may use it.
///
/// Looks at the files at most once a second, when a token is used. Files that cannot be used leave the keys in force that were read before.
package final class SignedTokens: Sendable {
    private struct State {
        var tokens: JSONWebTokens
        /// Those with a right signature, since a client sends the same one with each request.
        var known: [String: JSONWebTokens.Claims] = [:]
        /// How many times the keys have changed.
        var generation = 0
        var stamps: [Files.Stamp?]
        var checkedAt: Instant
    }

    private let settings: SignedTokenSettings
    private let logger: Logger
    private let state: Mutex<State>

    package init(_ settings: SignedTokenSettings, logger: Logger) throws(StartError) {
        self.settings = settings
        self.logger = logger
        let stamps = Self.stamps(settings)
        state = Mutex(State(tokens: try Self.load(settings), stamps: stamps, checkedAt: Clock.now))
    }

    private static let knownMax = 10_000

    /// The user and the revision that a valid token names.
    package func verify(_ token: RawSpan) -> JSONWebTokens.Subject? {
        let text = String(decoding: token.array, as: UTF8.self)
        let now = Clock.wallNanoseconds / 1_000_000_000
        let (known, tokens, generation) = state.withLock { state in
            renew(&state)
            return (state.known[text], state.tokens, state.generation)
        }
        if let known { return known.subject(now: now) }
        // A signature takes long enough that the other client loops should not wait for it.
        guard let claims = tokens.claims(of: text), let subject = claims.subject(now: now) else { return nil }
        state.withLock { state in
            // Signed with a key that is no longer in force: accepted for this request, and not after it.
            guard generation == state.generation else { return }
            if state.known.count >= Self.knownMax { state.known = [:] }
            state.known[text] = claims
        }
        return subject
    }

    package func sign(user: String, revision: UInt64, passwordMark: UInt64 = 0) throws(JSONWebTokenError) -> String {
        // Signing takes up to a millisecond. The client loops do not wait for it.
        let tokens = state.withLock { state in
            renew(&state)
            return state.tokens
        }
        return try tokens.sign(user: user, revision: revision, passwordMark: passwordMark, now: Clock.wallNanoseconds / 1_000_000_000)
    }

    private func renew(_ state: inout State) {
        let now = Clock.now
        guard now >= state.checkedAt + .seconds(1) else { return }
        state.checkedAt = now
        // Taken before reading: a change in between is seen the next time.
        let stamps = Self.stamps(settings)
        guard stamps != state.stamps else { return }
        state.stamps = stamps
        do throws(StartError) {
            state.tokens = try Self.load(settings)
            state.known = [:]
            state.generation += 1
            logger.info("loaded changed keys for tokens")
        } catch {
            logger.error("changed keys for tokens cannot be used; keeping the previously loaded keys", ["error": .string("\(error)")])
        }
    }

    private static func stamps(_ settings: SignedTokenSettings) -> [Files.Stamp?] {
        [settings.privateKeyFile, settings.publicKeyFile].map { $0.flatMap { Files.stamp($0) } }
    }

    private static func load(_ settings: SignedTokenSettings) throws(StartError) -> JSONWebTokens {
        guard let method = JSONWebTokenMethod(rawValue: settings.method) else {
            let known = JSONWebTokenMethod.allCases.map(\.rawValue).joined(separator: ", ")
            throw StartError("--auth-token: there is no sign-method \(settings.method); choose one of \(known)")
        }
        var options = JSONWebTokens.Options(method: method, lifetime: settings.lifetime)
        do throws(FileError) {
            if let file = settings.privateKeyFile { options.privateKey = try Files.read(file, bytesMax: 1 << 20).array }
            if let file = settings.publicKeyFile { options.publicKey = try Files.read(file, bytesMax: 1 << 20).array }
        } catch {
            throw StartError("--auth-token: a key cannot be read: \(error)")
        }
        do throws(JSONWebTokenError) { return try JSONWebTokens(options: options) } catch {
            guard case .badKey(let kind, _) = error, let file = kind == .privateKey ? settings.privateKeyFile : settings.publicKeyFile else {
                throw StartError("--auth-token: \(error)")
            }
            throw StartError("--auth-token: \(file): \(error)")
        }
    }
}
