import EtcdBase
import EtcdSystem
import TestSupport
import Testing

@Suite struct JournalTests {
    @Test func `each line goes to the journal with its level`() throws {
        let directory = try TemporaryDirectory()
        let path = directory.path + "/socket"
        let receiver = DatagramReceiver(at: path)
        let log = Logger(format: .console, outputs: [.journal(try Journal(at: path))])
        log.error("the disk is full")
        log.info("ready")
        let messages = [receiver.next(), receiver.next()]
        #expect(messages[0].hasPrefix("PRIORITY=3\nSYSLOG_IDENTIFIER=etcd\nMESSAGE=") && messages[0].hasSuffix("the disk is full\n"))
        #expect(messages[1].hasPrefix("PRIORITY=6\n") && messages[1].hasSuffix("ready\n"))
    }

    @Test func `a journal that was started anew gets the lines that follow`() throws {
        let directory = try TemporaryDirectory()
        let path = directory.path + "/socket"
        var receiver = DatagramReceiver(at: path)
        let log = Logger(format: .console, outputs: [.journal(try Journal(at: path))])
        log.info("first")
        #expect(receiver.next().hasSuffix("first\n"))
        receiver = DatagramReceiver(at: path)
        log.info("second")
        #expect(receiver.next().hasSuffix("second\n"))
    }

    @Test func `a machine without a journal is named`() {
        #expect(throws: SystemError.self) { try Journal(at: "/nowhere/socket") }
    }
}
