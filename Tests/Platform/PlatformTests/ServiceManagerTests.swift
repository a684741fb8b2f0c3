import EtcdBase
import EtcdSystem
import TestSupport
import Testing

@Suite struct ServiceManagerTests {
    @Test func `a process may stand still for most of the time that systemd gives it`() throws {
        let directory = try TemporaryDirectory()
        let path = directory.path + "/notify"
        let receiver = DatagramReceiver(at: path)
        let service = ServiceManager(
            environment: [("NOTIFY_SOCKET", path), ("WATCHDOG_USEC", "60000000"), ("WATCHDOG_PID", "7")], processID: 7)
        let interval = try #require(service.signOfLifeInterval)
        #expect(interval > .zero && interval <= .seconds(10))
        service.tell(.alive)
        #expect(receiver.next() == "WATCHDOG=1")
        let other = ServiceManager(environment: [("NOTIFY_SOCKET", path), ("WATCHDOG_USEC", "60000000"), ("WATCHDOG_PID", "7")], processID: 8)
        #expect(other.signOfLifeInterval == nil)
    }
}
