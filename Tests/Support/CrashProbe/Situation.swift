import EtcdBase
import EtcdSystem
import Glibc
import Synchronization

/// Where a failure happens, and what the process does at that time.
enum Situation: String, CaseIterable {
    case mainThread, withoutReport, namedThread, helperThread, twoThreads, withoutDescriptors, whileAcknowledging

    private static let threadsReady = Atomic<Int>(0)

    func provoke(_ failure: Failure) throws {
        switch self {
        case .mainThread, .withoutReport: failure.provoke()
        case .namedThread: try Thread.start(name: "worker") { failure.provoke() }.join()
        case .helperThread: HelperThread { failure.provoke() }.wait()
        case .twoThreads:
            let threads = try ["first", "second"].map { name in try Thread.start(name: name) { Self.provokeTogether(failure) } }
            for thread in threads { thread.join() }
        case .withoutDescriptors:
            while dup(0) >= 0 {}
            failure.provoke()
        case .whileAcknowledging:
            try Thread.start(name: "worker") { Self.acknowledge() }.detach()
            while Self.threadsReady.load(ordering: .acquiring) == 0 { sched_yield() }
            failure.provoke()
        }
    }

    /// Blocks the signal with which the first crash stops other threads, so that both threads fail however they are scheduled.
    private static func provokeTogether(_ failure: Failure) {
        Signals.block(and: [SIGURG])
        threadsReady.add(1, ordering: .releasing)
        while threadsReady.load(ordering: .acquiring) < 2 {}
        failure.provoke()
    }

    private static func acknowledge() {
        while unsafe write(2, "acknowledged\n", 13) > 0 { threadsReady.store(1, ordering: .releasing) }
    }
}
