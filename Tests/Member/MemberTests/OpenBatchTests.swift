import EtcdBase
import Replica
import Testing

@testable import Member

@Suite struct OpenBatchTests {
    @Test func `after a large batch, a large buffer is allocated only when the next request arrives`() {
        let large = Bytes([UInt8](repeating: 1, count: 1 << 20))
        let small = Bytes([UInt8](repeating: 1, count: 10))
        var batch = OpenBatch()
        batch.add(1, .put, large.span, caller: 0)
        _ = batch.take(loop: 0, deliveredBytes: 0, queuedBytes: 0)
        let idleCapacity: Int = batch.bytes.capacity
        batch.add(2, .put, small.span, caller: 0)
        let busyCapacity: Int = batch.bytes.capacity
        #expect(idleCapacity <= 8 << 10)
        #expect(busyCapacity >= large.count)
    }
}
