import EtcdBase
import EtcdWire
import Raft
import Simulation
import Testing

/// A story with users: `alice` may read what begins with "a", and authentication is on.
extension Story {
    fileprivate static func withUsers() -> Story {
        var story = Story()
        for name in ["root", "alice"] { story.commit { $0.authUserAdd = .with { ($0.name, $0.hashedPassword) = (name, "b25l") } } }
        story.commit { $0.authUserGrantRole = .with { ($0.user, $0.role) = ("root", "root") } }
        story.commit { $0.authRoleAdd = .with { $0.name = "reader" } }
        story.permit("a", to: "b")
        story.commit { $0.authUserGrantRole = .with { ($0.user, $0.role) = ("alice", "reader") } }
        // Acknowledged, so that no later answer may be from before it.
        let enabling = story.ask(.changeUsers(.with { $0.authEnable = .init() }))
        story.commit { $0.authEnable = .init() }
        story.answer(enabling, .changeUsers)
        story.pass()
        return story
    }

    fileprivate mutating func permit(_ key: String, to end: String) {
        commit {
            $0.authRoleGrantPermission = .with { grant in
                grant.name = "reader"
                grant.perm = .with { ($0.key, $0.rangeEnd) = (Array(key.utf8), Array(end.utf8)) }
            }
        }
    }

    /// In an entry that an administrator has asked for.
    fileprivate static let root = PB.RequestHeader.with { $0.username = "root" }

    private static let revocation = PB.InternalRaftRequest.with {
        $0.authRoleRevokePermission = .with { ($0.role, $0.key, $0.rangeEnd) = ("reader", [0x61], [0x62]) }
    }

    /// The administrator knows that it is done.
    fileprivate mutating func revoke() {
        let change = ask(.changeUsers(Story.revocation))
        commit { ($0.header, $0.authRoleRevokePermission) = (Story.root, Story.revocation.authRoleRevokePermission) }
        answer(change, .changeUsers)
        pass()
    }

    fileprivate func read(_ key: String, serializable: Bool = false) -> Int {
        let request = OperationRequest.range(Story.range(key, serializable: serializable))
        return witness.invoked(request, by: ClientIdentity(name: "alice"), client: 1, slot: 0, at: now)
    }

    fileprivate static let nothing = rows([], at: 1)
    fileprivate static let denied = Outcome.failure(GRPCError.permissionDenied.rawValue)
}

struct UserCheckTests {
    @Test("A user gets what a role permits, and an answer about anything else is detected")
    func permissions() {
        for (key, rules) in [("a1", []), ("b", [Violation.Rule.permission])] as [(String, [Violation.Rule])] {
            let story = Story.withUsers()
            story.answer(story.read(key), Story.nothing)
            #expect(story.violations == rules)
        }
    }

    @Test("A permission that is revoked during a read may still count for it; one that was revoked before does not")
    func revocation() {
        var story = Story.withUsers()
        let early = story.read("a1")
        story.revoke()
        story.answer(early, Story.nothing)
        #expect(story.violations == [])
        // A member that lags may answer a serializable read as of before.
        story.answer(story.read("a1", serializable: true), Story.nothing)
        #expect(story.violations == [])
        story.answer(story.read("a1"), Story.nothing)
        #expect(story.violations == [.permission])
    }

    @Test("A refusal needs a reason")
    func refusal() {
        for (key, rules) in [("b", []), ("a1", [Violation.Rule.permission])] as [(String, [Violation.Rule])] {
            let story = Story.withUsers()
            story.answer(story.read(key), Story.denied)
            #expect(story.violations == rules)
        }
    }

    @Test("A write is refused by the permissions at its place in the log")
    func writes() {
        var story = Story.withUsers()
        let write = story.ask(.put(Story.put("a", "000000000001")))
        story.commit {
            $0.header = .with { ($0.username, $0.authRevision) = ("alice", 7) }
            $0.put = Story.put("a", "000000000001")
        }
        story.answer(write, Story.put(at: 2))
        #expect(story.violations == [.linearizability])
    }

    @Test("A login with a password that was changed before is detected")
    func passwords() {
        for (password, rules) in [("two", []), ("one", [Violation.Rule.permission])] as [(String, [Violation.Rule])] {
            var story = Story.withUsers()
            let change = PB.InternalRaftRequest.with { $0.authUserChangePassword = .with { ($0.name, $0.hashedPassword) = ("alice", "dHdv") } }
            let asked = story.ask(.changeUsers(change))
            story.commit { ($0.header, $0.authUserChangePassword) = (Story.root, change.authUserChangePassword) }
            story.answer(asked, .changeUsers)
            let login = story.ask(.authenticate(.with { ($0.name, $0.password) = ("alice", password) }))
            story.answer(login, .authenticate(.with { $0.token = "letters.9" }))
            #expect(story.violations == rules)
        }
    }

    @Test("A watch needs permission for all of its range, and its refusal needs a reason")
    func watches() {
        for (end, isRefused, rules) in [
            ("", false, []), ("b", false, []), ("c", false, [.permission]), ("b", true, [.permission]), ("c", true, []),
        ] as [(String, Bool, [Violation.Rule])] {
            var story = Story.withUsers()
            // The answer is as of now: everybody might watch before authentication was on.
            let write = story.ask(.put(Story.put("x", "000000000001")))
            story.commit {
                $0.header = .with { ($0.username, $0.authRevision) = ("root", 100) }
                $0.put = Story.put("x", "000000000001")
            }
            story.answer(write, Story.put(at: 2))
            let request = PB.WatchCreateRequest.with { ($0.key, $0.rangeEnd) = (Array("a".utf8), Array(end.utf8)) }
            let response = PB.WatchResponse.with { ($0.header, $0.created, $0.canceled) = (Story.header(2), true, isRefused) }
            story.witness.judgeWatch(request, by: ClientIdentity(name: "alice"), 0, response, at: story.now)
            #expect(story.violations == rules, "\(end) \(isRefused)")
        }
    }

    @Test("A watch gets no event that was written after its permission was revoked, and is cancelled only then")
    func revokedWatches() {
        for isRevoked in [false, true] {
            for isCancelled in [false, true] {
                var story = Story.withUsers()
                if isRevoked { story.revoke() }
                let write = story.ask(.put(Story.put("a", "000000000001")))
                story.commit {
                    $0.header = .with { ($0.username, $0.authRevision) = ("root", 100) }
                    $0.put = Story.put("a", "000000000001")
                }
                story.answer(write, Story.put(at: 2))
                var response = PB.WatchResponse.with { ($0.header, $0.canceled) = (Story.header(2), isCancelled) }
                if !isCancelled { response.events = [.with { $0.kv = .with { $0.modRevision = 2 } }] }
                story.witness.judgeWatching(.with { $0.key = [0x61] }, by: ClientIdentity(name: "alice"), 0, response, at: story.now)
                #expect(story.violations == (isRevoked == isCancelled ? [] : [.permission]), "\(isRevoked) \(isCancelled)")
            }
        }
    }

    @Test("A member may forget a login when it starts, after the login's time, or by an entry that ends it")
    func logins() throws {
        enum Reason: CaseIterable { case none, start, age, password }
        for reason in Reason.allCases {
            var story = Story.withUsers()
            story.commit { $0.authenticate = .with { $0.name = "alice" } }
            let alice = try #require(ClientIdentity(name: "alice", token: "letters.7"))
            story.pass(299)
            switch reason {
            case .none: break
            case .start: story.witness.started(0, id: MemberID(1), at: story.now)
            case .age: story.pass(1)
            case .password:
                story.commit {
                    $0.header = Story.root
                    $0.authUserChangePassword = .with { ($0.name, $0.hashedPassword) = ("alice", "dHdv") }
                }
            }
            let read = story.witness.invoked(.range(Story.range("a1")), by: alice, client: 1, slot: 0, at: story.now)
            story.answer(read, .failure(GRPCError.invalidAuthToken.rawValue))
            #expect(story.violations == (reason == .none ? [.permission] : []), "\(reason)")
        }
    }

    @Test("A member that has other users than the log says is detected")
    func rows() {
        let story = Story.withUsers()
        let nobody = HeldUsers(isEnabled: false, revision: 1, users: [], roles: [])
        story.witness.holds(0, users: nobody, at: .zero, now: story.now)
        #expect(story.violations == [])
        story.witness.holds(0, users: nobody, at: LogIndex(7), now: story.now)
        #expect(story.violations == [.permission])
    }
}
