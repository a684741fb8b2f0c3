import EtcdBase
import Testing

@testable import Lease

@Suite struct LeaseSlotsTests {
    /// Clients count up, and the ids that a member chooses count up above their lowest byte.
    @Test(arguments: [1, 256, 1 << 32] as [Int64])
    func `no dictionary has to hash more than a hundredth of the leases when it grows`(step: Int64) {
        var counts: [Int: Int] = [:]
        for number in 1...50_000 as ClosedRange<Int64> { counts[LeaseSlots.part(of: LeaseID(number * step)), default: 0] += 1 }
        #expect(counts.values.allSatisfy { $0 < 500 })
    }

    @Test func `leases are found and counted until they are removed`() {
        var slots = LeaseSlots()
        for id in -500..<500 { slots.insert(UInt32(id + 500), for: LeaseID(Int64(id))) }
        let (removed, again) = (slots.remove(LeaseID(-500)), slots.remove(LeaseID(-500)))
        #expect(removed == 0 && again == nil)
        #expect(slots.count == 999 && slots[LeaseID(499)] == 999 && slots[LeaseID(500)] == nil)
    }
}
