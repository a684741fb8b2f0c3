import EtcdBase
import Glibc
import Testing

@testable import Storage

@Suite struct EarlySyncTests {
    /// The kernel reports a failure once, and so the last sync may know nothing of it.
    @Test func `a sync that has failed is reported at the end`() {
        // A device that cannot be synced.
        let sync = EarlySync("/dev/null")
        #expect(sync.end() == 0)
        sync.reached(1 << 30)
        #expect(sync.end() == EINVAL)
    }
}
