import EtcdBase
import EtcdWire
import Histories
import Membership

/// Members for the tests of histories. The number of a member's first directory is its id.
extension MemberHistory {
    static func member(_ id: UInt64, of voters: [UInt64] = [1, 2, 3], leader: UInt64? = nil) -> MemberHistory {
        var member = MemberHistory(MemberID(id))
        member.directory = id
        member.origin = Origin(text: "0 0 0")
        member.descent = Sitepb.Memory().descent(of: member.origin)
        member.voters = Set(voters.map { MemberID($0) })
        member.removed = []
        member.view = .settled
        member.isOnlyVoter = voters == [id]
        member.leader = member.isOnlyVoter ? member.id : leader.map { MemberID($0) }
        return member
    }

    func with(_ change: (inout MemberHistory) -> Void) -> MemberHistory {
        var changed = self
        change(&changed)
        return changed
    }

    var starting: MemberHistory { with { $0.isNewcomer = true } }
    var forcing: MemberHistory { starting.with { $0.isForcing = true } }

    func forced(atSecond second: Int = 1000) -> MemberHistory {
        var forced = MemberHistory.member(id.rawValue, of: [id.rawValue])
        forced.directory = directory
        forced.origin = Origin(text: "9 \(descent.generation + 1) \(second)")
        forced.descent = descent.child
        forced.descent.begin(forced.origin!, number: 7, after: Term(3))
        return forced
    }

    func restored(number: UInt64 = 50) -> MemberHistory {
        with {
            $0.directory = number + id.rawValue
            $0.origin = Origin(text: "5 5 1000")
            $0.descent = Descent().child
            $0.descent.begin($0.origin!, number: number, after: Term(1))
        }
    }

    func written(removing removed: [UInt64] = []) -> MemberHistory {
        with {
            $0.descent.provisionalTerm = 0
            $0.removed = Set(removed.map { MemberID($0) })
        }
    }

    /// Another member of the same history.
    func colleague(_ id: UInt64, of voters: [UInt64]) -> MemberHistory {
        MemberHistory.member(id, of: voters).with {
            $0.origin = origin
            $0.descent = descent
        }
    }

    /// What a peer reads in its headers.
    var told: MemberHistory {
        var told = MemberHistory(id, program)
        told.directory = directory
        told.origin = origin
        told.lineage = lineage
        told.take(report)
        return told
    }
}
