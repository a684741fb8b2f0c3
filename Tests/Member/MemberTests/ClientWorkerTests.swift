import EtcdSystem
import Service
import Synchronization
import Testing

@Suite struct ClientWorkerTests {
    private final class Record: Sendable {
        let numbers = Mutex<[Int]>([])
        /// Held while the first job is to go on.
        let gate = Mutex(())
    }

    @Test func `jobs run in order, those beyond the queue's bound are refused, and draining waits for the rest`() {
        let worker = ClientWorker(queueMax: 3)
        let record = Record()
        let accepted = record.gate.withLock { _ in
            (1...5).map { number in
                worker.submit {
                    record.gate.withLock { _ in }
                    record.numbers.withLock { $0.append(number) }
                }
            }
        }
        #expect(accepted == [true, true, true, false, false])
        worker.drain()
        #expect(record.numbers.withLock { $0 } == [1, 2, 3])
    }
}
