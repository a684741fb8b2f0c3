import EtcdBase
import EtcdWire

/// Who sends a request: a user with a certificate, or with the token of a login.
package struct ClientIdentity: Sendable, Equatable {
    package var name: String
    package var token: [UInt8] = []
    /// The position of the login's entry. Nil: a certificate proves the name.
    package var login: Int?

    package static let root = ClientIdentity(name: "root")

    package init(name: String) { self.name = name }

    /// Nil if this is no token of a simulated member.
    package init?(name: String, token: String) {
        // A token names the entry before that of its login.
        guard let index = token.split(separator: ".").last.flatMap({ Int($0) }) else { return nil }
        (self.name, self.token, login) = (name, Array(token.utf8), index + 1)
    }
}

/// The users and what they might do, at every position in the log.
struct UserHistory {
    /// Each counts from its position on.
    private var versions: [(position: Int, users: UserModel)] = [(0, UserModel())]
    private var changes: [(position: Int, change: Etcdserverpb.InternalRaftRequest, refusal: GRPCError?)] = []

    /// `users`: after the entry.
    mutating func applied(_ entry: Etcdserverpb.InternalRaftRequest, _ reply: Model.Reply, _ users: UserModel, at position: Int) {
        guard let change = UserModel.change(in: entry) else { return }
        var refusal: GRPCError?
        if case .failure(let reason) = reply { refusal = reason }
        changes.append((position, change, refusal))
        if refusal == nil { versions.append((position, users)) }
    }

    func version(at position: Int) -> UserModel { (versions.last { $0.position <= position } ?? versions[0]).users }

    /// Whether `condition` holds at any of these positions.
    func contains(_ positions: ClosedRange<Int>, where condition: (UserModel) -> Bool) -> Bool {
        var place = versions.count - 1
        while place >= 0 {
            let version = versions[place]
            if version.position <= positions.upperBound, condition(version.users) { return true }
            if version.position <= positions.lowerBound { return false }
            place -= 1
        }
        return false
    }

    /// The first entry after `floor` that asks for this change and has this result.
    func position(of change: Etcdserverpb.InternalRaftRequest, refused refusal: String?, after floor: Int) -> Int? {
        changes.first { $0.position > floor && $0.refusal?.rawValue == refusal && $0.change == change }?.position
    }
}
