import EtcdBase
import Testing

@testable import Safeguards
@testable import StateMachine

@Suite struct AutoDefragmenterTests {
    private func need(file: Int64, inUse: Int64, quota: Int64 = 2048, isInTheWay: Bool = false) -> AutoDefragmenter.Need {
        .init(fileBytes: file << 20, bytesInUse: inUse << 20, quotaBytes: quota << 20, isInTheWay: isInTheWay, isDiskLow: false)
    }

    @Test func `a small file stays unless it nears its quota`() {
        #expect(need(file: 60, inUse: 1) == .none && need(file: 1000, inUse: 600) == .none)
        #expect(need(file: 100, inUse: 40) == .worthwhile && need(file: 2000, inUse: 1500) == .worthwhile)
        #expect(need(file: 8, inUse: 1, quota: 8) == .worthwhile && need(file: 20, inUse: 1, quota: 8, isInTheWay: true) == .urgent)
    }

    /// `dies`: the first member that starts says nothing more.
    @Test(arguments: [false, true])
    func `members that need it at the same moment take turns`(dies: Bool) {
        var (members, turn) = (Array(repeating: AutoDefragmenter(), count: 3), DefragmentationTurn())
        var starts: [Int: Int64] = [:]
        for second in 0..<200 as Range<Int64> {
            let now = Instant(nanoseconds: 0) + .seconds(second)
            var log: [(MemberNote, MemberID)] = []
            for index in members.indices where !(dies && index == 0 && starts[0] != nil) {
                let me = MemberID(UInt64(index + 1))
                if starts[index] == second - 30 {
                    members[index].finished(hasHelped: true, now: now)
                    log.append((.endsTurn, me))
                }
                let need: AutoDefragmenter.Need = starts[index] == nil ? .worthwhile : .none
                switch members[index].step(need, isReady: true, holder: turn.holder(now: now), me: me, now: now) {
                case .tell(let note): log.append((note, me))
                case .start: starts[index] = second
                case nil: break
                }
            }
            for (note, sender) in log { turn.apply(note, of: sender, now: now) }
        }
        let expected: [Int: Int64] = dies ? [0: 16, 1: 22, 2: 54] : [0: 16, 1: 48, 2: 80]
        #expect(starts == expected)
    }
}
