import CEtcdOpenSSL
import EtcdSystem
import Synchronization

/// Who may use a console that calls with its owner's credentials: whoever has exchanged the present secret for a session.
///
/// A secret is part of an address, and so remains in the browser's history. That is why it works only once. Any thread.
package final class ConsoleSessions: Sendable {
    private struct State {
        var secret = ConsoleSessions.random()
        /// Oldest first.
        var sessions: [String] = []
    }

    private static let sessionsMax = 64

    private let state = Mutex(State())
    private let onNewSecret: @Sendable (String) -> Void

    /// `onNewSecret` gets the secret that replaces a used one.
    package init(onNewSecret: @escaping @Sendable (String) -> Void) { self.onNewSecret = onNewSecret }

    /// The one that works next.
    package var secret: String { state.withLock { $0.secret } }

    /// A new session; nil if the secret is wrong or used.
    func exchange(_ secret: String) -> String? {
        let (session, next) = (Self.random(), Self.random())
        let isRight = state.withLock { state in
            guard Self.areEqual(secret, state.secret) else { return false }
            state.secret = next
            state.sessions = state.sessions.suffix(Self.sessionsMax - 1) + [session]
            return true
        }
        guard isRight else { return nil }
        onNewSecret(next)
        return session
    }

    func has(_ session: String) -> Bool { state.withLock { $0.sessions.contains { Self.areEqual(session, $0) } } }

    /// 192 bits, in hexadecimal digits.
    private static func random() -> String { Entropy.bytes(24).map { String($0 >> 4, radix: 16) + String($0 & 15, radix: 16) }.joined() }

    /// The time does not depend on where they differ.
    private static func areEqual(_ given: String, _ known: String) -> Bool {
        let (given, known) = (Array(given.utf8), Array(known.utf8))
        return unsafe given.count == known.count && CRYPTO_memcmp(given, known, known.count) == 0
    }
}
