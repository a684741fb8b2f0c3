import Auth
import EtcdBase
import EtcdSystem
import Replica
import Service
import Synchronization

/// Computes the hashes of passwords for the replica, on the `ClientWorker`'s threads.
///
/// A password that was found to be right is remembered, and accepted at once when its user logs in again. So a service that connects
/// often costs microseconds, also while another client tries wrong passwords.
final class PasswordService: Sendable {
    private let worker = ClientWorker(threads: PasswordService.threads(processors: Processors.count), queueMax: PasswordService.queueMax)
    /// Signing takes less than a millisecond, and must not wait behind passwords.
    private let signer = ClientWorker(queueMax: 10_000)
    /// Comparisons that wait, by the stored hash, which no two users share, in the order of their arrival. Equal ones are computed once. Each user has one
    /// job at the worker, so users take turns, and wrong passwords for one delay the others by one comparison.
    private let comparing: Mutex<[[UInt8]: [(password: [UInt8], logins: [PasswordWork])]]> = Mutex([:])
    private let verified = Mutex(VerifiedPasswords())
    private let cost: Int
    private let lengthMin: Int
    /// False: every password counts as wrong.
    private let acceptsPasswords: Bool
    private let logger: Logger
    /// Nil: tokens are made from the log.
    private let signedTokens: SignedTokens?
    private let replica: ReplicaInbox

    /// At 60 ms each, they take a minute on one thread.
    private static let queueMax = 1024
    private static let queueMaxOfUser = 256
    private static let equalLoginsMax: Int = 10_000
    /// A comparison at this cost takes about four seconds.
    private static let costMax = 16
    /// A password below this length is worth a warning.
    private static let shortBytes = 8

    init(cost: Int, lengthMin: Int, acceptsPasswords: Bool = true, signedTokens: SignedTokens?, replica: ReplicaInbox, logger: Logger) {
        self.cost = cost
        self.lengthMin = lengthMin
        self.acceptsPasswords = acceptsPasswords
        self.logger = logger
        self.signedTokens = signedTokens
        self.replica = replica
    }

    /// Wrong passwords leave half of the processors to other requests. Sixteen threads empty a full queue in four seconds, before its logins time out.
    static func threads(processors: Int) -> Int { min(max(1, processors / 2), 16) }

    /// Called on the replica's thread. The answer goes to its inbox.
    func start(_ work: PasswordWork) {
        if case .compare(let password, let hash) = work.task, verified.withLock({ $0.isKnown(password, hash) }) {
            return answer(work, .matches(tokenPrefix: tokenPrefix()))
        }
        var isAccepted = false
        switch work.task {
        case .hash, .change: isAccepted = worker.submit { [self] in answer(work, result(of: work.task)) }
        case .sign: isAccepted = signer.submit { [self] in answer(work, result(of: work.task)) }
        case .compare(let password, let hash):
            isAccepted = comparing.withLock { waiting in
                if let place = waiting[hash]?.firstIndex(where: { $0.password == password }) {
                    guard waiting[hash]?[place].logins.count ?? 0 < Self.equalLoginsMax else { return false }
                    waiting[hash]?[place].logins.append(work)
                    return true
                }
                guard waiting[hash].map({ $0.count < Self.queueMaxOfUser }) ?? takeTurn(hash) else { return false }
                waiting[hash, default: []].append((password, [work]))
                return true
            }
        }
        if !isAccepted { answer(work, .refused) }
    }

    private func takeTurn(_ hash: [UInt8], number: Int = 0) -> Bool {
        worker.submit { [self] in
            var turn: Int = number
            while compareNext(hash, turn: turn), !takeTurn(hash, number: turn + 1) { turn += 1 }
        }
    }

    /// Every other turn is for the password that has waited longest, so that none starves. The others are for the one that the most logins have,
    /// which in a herd is the right one. True: the user has more.
    private func compareNext(_ hash: [UInt8], turn: Int) -> Bool {
        let password: [UInt8] = comparing.withLock { waiting in
            (turn.isMultiple(of: 2) ? waiting[hash]?.first : waiting[hash]?.min { $0.logins.count > $1.logins.count })?.password ?? []
        }
        let outcome: PasswordResult = result(of: .compare(password: password, hash: hash))
        let (logins, hasMore): ([PasswordWork], Bool) = comparing.withLock { waiting in
            let logins: [PasswordWork] = waiting[hash]?.first { $0.password == password }?.logins ?? []
            waiting[hash]?.removeAll { $0.password == password }
            if waiting[hash]?.isEmpty == true { waiting[hash] = nil }
            return (logins, waiting[hash] != nil)
        }
        for login in logins {
            if case .matches = outcome { answer(login, .matches(tokenPrefix: tokenPrefix())) } else { answer(login, outcome) }
        }
        return hasMore
    }

    private func answer(_ work: PasswordWork, _ result: PasswordResult) { replica.post(.input(.passwordDone(work.id, result))) }

    /// Setting a password again is also how an operator raises the cost of its hash, or replaces a hash that is too costly to check.
    private func isUnchanged(_ password: [UInt8], _ stored: [UInt8]) -> Bool {
        let hasValidLength: Bool = password.count >= lengthMin && password.count <= PasswordHash.passwordBytesMax
        let hasUsableCost: Bool = PasswordHash.cost(of: stored).map((cost...max(cost, Self.costMax)).contains) ?? false
        return hasValidLength && hasUsableCost && PasswordHash.matches(password, stored)
    }

    private func result(of task: PasswordWork.Task) -> PasswordResult {
        switch task {
        case .hash(let password):
            guard password.count >= lengthMin else {
                return .failed("etcdserver: the password is too short: --min-password-length demands at least \(lengthMin) bytes")
            }
            if password.count < Self.shortBytes {
                logger.warn("a user got a short password, which is easily guessed; --min-password-length refuses such passwords")
            }
            do throws(PasswordError) { return .hashed(try PasswordHash.make(password, cost: cost)) } catch { return .failed(error.description) }
        case .change(let password, _) where password.isEmpty && lengthMin == 0:
            // As in etcd, no login succeeds with an empty password that was set by a change.
            return .hashed([])
        case .change(let password, let stored):
            // The new hash needs a new salt, so the comparison cannot provide it.
            var (isSame, hashed): (Bool, PasswordResult) = (false, .unchanged)
            HelperThread.run({ hashed = result(of: .hash(password: password)) }, beside: { isSame = isUnchanged(password, stored) }, isLong: true)
            return isSame ? .unchanged : hashed
        case .compare(let password, let hash):
            if let found = PasswordHash.cost(of: hash), found > max(cost, Self.costMax) {
                return .failed("etcdserver: the user's password is stored with cost \(found) and would take minutes to check; set it again")
            }
            guard acceptsPasswords, PasswordHash.matches(password, hash) else { return .differs }
            verified.withLock { $0.remember(password, hash) }
            return .matches(tokenPrefix: tokenPrefix())
        case .sign(let user, let revision, let mark):
            guard let signedTokens else { return .failed("auth: this member signs no tokens") }
            do throws(JSONWebTokenError) {
                return .signed(token: try signedTokens.sign(user: String(decoding: user, as: UTF8.self), revision: revision, passwordMark: mark))
            } catch {
                return .failed(error.description)
            }
        }
    }

    /// limits.tsv, "simple token length".
    private func tokenPrefix() -> String {
        guard signedTokens == nil else { return "" }
        let letters = Array("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ".utf8)
        // Each byte below 4 · 52 stands for a letter, so that all are equally likely.
        var prefix: [UInt8] = []
        while prefix.count < 16 { prefix += Entropy.bytes(32).filter { $0 < 208 }.map { letters[Int($0) % 52] } }
        return String(decoding: prefix.prefix(16), as: UTF8.self)
    }
}
