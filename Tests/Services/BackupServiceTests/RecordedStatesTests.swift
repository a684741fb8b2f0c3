import Offline
import Testing

@testable import BackupService

/// The cluster had no leases from revision 1 to 5, and from revision 7 to 9 one lease and other users. A revision was made each second.
@Suite struct RecordedStatesTests {
    private func finding(_ goal: RecordedStates.Goal, at revision: Int64, base: Int64 = 1, users: Int64 = 2) -> RecordedStates.Finding {
        var recorded = RecordedStates()
        for (first, last, users, leases) in [(1, 5, 2, [:]), (7, 9, 4, [8: 60])] as [(Int64, Int64, Int64, [Int64: Int64])] {
            let (from, until) = (
                SteadyState.Point(milliseconds: first * 1000, revision: first), SteadyState.Point(milliseconds: last * 1000, revision: last)
            )
            recorded.states.append(SteadyState(from: from, until: until, users: users, leases: SteadyState.checksum(ofLeases: leases)))
            recorded.add(leases: leases)
        }
        return recorded.finding(for: goal, at: revision, base: base, users: users)
    }

    @Test func `an interruption casts doubt on the users of an earlier snapshot, but not of the next one`() {
        var recorded = RecordedStates()
        for (time, users) in [(6000, 10), (10250, 0), (11000, 10)] as [(Int64, Int64)] {
            let point = SteadyState.Point(milliseconds: time, revision: 2)
            recorded.states.append(SteadyState(from: point, until: point, users: users, leases: 0))
        }
        #expect(recorded.losesTrackOfUsers(from: 4000, until: 12000))
        #expect(!recorded.losesTrackOfUsers(from: 4000, until: 9000))
        #expect(!recorded.losesTrackOfUsers(from: 10000, until: 12000))
    }

    @Test func `a point within a steady state is exact if the snapshot has its users`() {
        for found in [finding(.revision, at: 8, base: 7, users: 4), finding(.milliseconds(8500), at: 8, base: 7, users: 4)] {
            #expect(found.leases == [8: 60] && found.hasExactLeases && found.hasExactUsers)
        }
        let found = finding(.newest, at: 9)
        #expect(found.leases == [8: 60] && found.hasExactLeases && !found.hasExactUsers)
    }

    @Test func `a point between two states gets the earlier leases, and is not exact`() {
        for found in [finding(.revision, at: 6), finding(.milliseconds(5500), at: 5)] {
            #expect(found.leases == [:] && !found.hasExactLeases && !found.hasExactUsers)
        }
        #expect(finding(.revision, at: 5).hasExactLeases)
    }
}
