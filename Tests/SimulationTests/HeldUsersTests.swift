import Simulation
import Testing
import Wire

@Suite struct HeldUsersTests {
    private func held(_ ranges: (key: String, end: String)...) -> HeldUsers {
        let permissions = ranges.map { range in Authpb.Permission.with { ($0.key, $0.rangeEnd) = (Array(range.key.utf8), Array(range.end.utf8)) } }
        return HeldUsers(isEnabled: true, revision: 1, users: [], roles: [.with { $0.keyPermission = permissions }])
    }

    @Test func `permissions with the same first key may be in any order, and no others`() {
        #expect(held(("a", "z"), ("b", "d"), ("b", "c")) == held(("a", "z"), ("b", "c"), ("b", "d")))
        #expect(held(("a", "z"), ("b", "c")) != held(("b", "c"), ("a", "z")))
        #expect(held(("b", "c"), ("b", "d")) != held(("b", "c"), ("b", "e")))
    }
}
