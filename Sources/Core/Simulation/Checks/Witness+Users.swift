import EtcdBase
import EtcdWire
import Raft

/// Users and permissions: no client gets an answer to which its user had no right at any time between question and answer, and all members
/// have the users that the log produces.
extension Witness {
    /// `positions`: where in the log the read may have happened. `refusal`: the reason for which such rights are not enough.
    func checkRights(_ operation: Operation, _ positions: ClosedRange<Int>, _ refusal: (UserModel.Rights) -> GRPCError?) throws(Wrong) {
        guard users.contains(positions, where: { refusal($0.rights(of: operation.user)) == nil }) else {
            throw Wrong(.permission, "\(operation.user.name) had no right to this answer")
        }
    }

    /// A linearizable read was refused for want of a permission.
    func checkRefusal(_ operation: Operation, _ refusal: (UserModel.Rights) -> GRPCError?) throws(Wrong) {
        guard users.contains(operation.floor...position, where: { refusal($0.rights(of: operation.user)) != nil }) else {
            throw Wrong(.permission, "\(operation.user.name) had the right to this all the time")
        }
    }

    /// A member no longer knows the token of a login. `now`: of the answer.
    func checkToken(_ user: ClientIdentity, _ slot: Int, at now: Instant) throws(Wrong) {
        guard let login = user.login else { throw Wrong(.permission, "\(user.name) has sent no token") }
        guard !model.users.hasEnded(user), !logins.mayBeUnknown(login, slot, at: now) else { return }
        throw Wrong(.permission, "the token of \(user.name) is valid: nothing has ended it, and member \(slot) has not forgotten it")
    }

    /// A member's answer to the request for a watch. It decides by the users that it has, which may be those of an earlier entry.
    /// `isFirst`: the stream has had no watch before.
    package func judgeWatch(
        _ request: Etcdserverpb.WatchCreateRequest, by user: ClientIdentity, _ slot: Int, _ response: Etcdserverpb.WatchResponse,
        isFirst: Bool = true,
        at now: Instant
    ) {
        do throws(Wrong) {
            let revision = response.header?.revision ?? 0
            guard revision > 0, revision <= model.revision else { return }
            if isFirst, response.cancelReason.hasSuffix(GRPCError.invalidAuthToken.rawValue) { return try checkToken(user, slot, at: now) }
            let isRefused = response.canceled && !response.isCompaction
            let isExplained = users.contains(positions(at: revision)) {
                let rights = isFirst || isRefused ? $0.rights(of: user) : $0.rights(ofStream: user)
                return (rights.refusal(reading: request.key, request.rangeEnd) != nil) == isRefused
            }
            if !isExplained { throw Wrong(.permission, isRefused ? "refused, with the right to it: \(response.cancelReason)" : "had no right to it") }
        } catch {
            let range = "\(readable(request.key))…\(readable(request.rangeEnd))"
            let answer = "answered by member \(slot) at revision \(response.header?.revision ?? 0)"
            report(Violation(error.rule, "watch of \(user.name) on \(range), \(answer): \(error.text)", at: now))
        }
    }

    /// A later response of a watch. Its user has had the right to each event at some time since it was written, and lacks the right if the member
    /// cancels the watch.
    package func judgeWatching(
        _ request: Etcdserverpb.WatchCreateRequest, by user: ClientIdentity, _ slot: Int, _ response: Etcdserverpb.WatchResponse, at now: Instant
    ) {
        let isRevoked = response.canceled && !response.isCompaction
        guard let revision = isRevoked ? response.header?.revision : response.events.last?.kv?.modRevision, revision > 0, revision <= model.revision
        else { return }
        let possible = positions(at: revision)
        let isExplained = users.contains(isRevoked ? possible : possible.lowerBound...position) {
            let rights = isRevoked ? $0.rights(of: user) : $0.rights(ofStream: user)
            return (rights.refusal(reading: request.key, request.rangeEnd) != nil) == isRevoked
        }
        guard !isExplained else { return }
        let text = isRevoked ? "cancelled at revision \(revision), with the right to it" : "had no right to the event of revision \(revision)"
        let range = "\(readable(request.key))…\(readable(request.rangeEnd))"
        report(Violation(.permission, "watch of \(user.name) on \(range) at member \(slot): \(text)", at: now))
    }

    /// A member may propose a write again that a change of users has overtaken, but not with a login that had ended by then.
    func mayRepeat(_ operation: Operation) -> Bool {
        guard let first = operation.position, case .failure(.authOldRevision)? = operation.reply else { return false }
        return !users.version(at: first).hasOldPassword(operation.user)
    }

    func judgeLogin(_ operation: Operation, _ request: Etcdserverpb.AuthenticateRequest, succeeded: Bool) throws(Wrong) {
        guard users.contains(operation.floor...position, where: { $0.accepts(request.password, of: request.name) == succeeded }) else {
            throw Wrong(.permission, succeeded ? "the password was wrong" : "the password was right")
        }
    }

    /// The answer to a change of users. `refusal`: nil if it succeeded.
    func judgeChange(_ operation: Operation, _ change: Etcdserverpb.InternalRaftRequest, refusal: String?) throws(Wrong) {
        if let position = users.position(of: change, refused: refusal, after: operation.floor) {
            acknowledged = max(acknowledged, position)
        } else if refusal == nil {
            throw Wrong(.durability, "acknowledged, but no member has applied it")
        }
    }

    /// `member` holds these users after it has started, installed a database, or finished the run.
    package func holds(_ slot: Int, users held: HeldUsers, at index: LogIndex, now: Instant) {
        let expected = HeldUsers(users.version(at: Int(index.rawValue)))
        guard held != expected else { return }
        let text = expected.revision == held.revision ? "\(held) instead of \(expected)" : "revision \(held.revision) instead of \(expected.revision)"
        report(Violation(.permission, "member \(slot) has other users or permissions at \(index) than the log says: \(text)", at: now))
    }
}

/// Users, roles and permissions as a member has them.
package struct HeldUsers: Sendable, Equatable {
    package var isEnabled: Bool
    package var revision: UInt64
    /// In the order of their names.
    package var users: [Authpb.User]
    package var roles: [Authpb.Role]

    package init(isEnabled: Bool, revision: UInt64, users: [Authpb.User], roles: [Authpb.Role]) {
        (self.isEnabled, self.revision, self.users, self.roles) = (isEnabled, revision, users, roles)
    }

    init(_ model: UserModel) {
        self.init(
            isEnabled: model.isEnabled, revision: model.revision, users: model.users.sorted { $0.key < $1.key }.map(\.value),
            roles: model.roles.sorted { $0.key < $1.key }.map(\.value))
    }
}
