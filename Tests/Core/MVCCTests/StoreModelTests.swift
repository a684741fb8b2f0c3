import EtcdBase
import EtcdWire
import Glibc
import Storage
import TestSupport
import Testing

@testable import MVCC

/// Runs random operations on the store and on `NaiveStore`. All fields of all responses must be equal.
@Suite struct StoreModelTests {
    /// With STORE_TRANSCRIPT=file it writes the requests that `replay_transcript.py` sends to a real etcd. SEED chooses the run.
    @Test(.enabled(if: environment("STORE_TRANSCRIPT") != nil, "STORE_TRANSCRIPT names no file to record in"))
    func `a run is recorded for a comparison with the real etcd`() throws {
        guard let path = environment("STORE_TRANSCRIPT"), let file = unsafe fopen(path, "w") else { return }
        let seed = environment("SEED").flatMap { UInt64($0) } ?? 1
        var run = try ModelRun(seed: seed)
        run.transcript = []
        for _ in 0..<1000 { try run.step() }
        for line in run.transcript ?? [] { _ = unsafe fputs(line + "\n", file) }
        _ = unsafe fclose(file)
    }

    @Test(arguments: Repetitions.of(0..<60, few: 15)) func `the store answers as the naive model does`(seed: Int) throws {
        var run = try ModelRun(seed: UInt64(seed))
        for _ in 0..<300 { try run.step() }
    }
}

private func environment(_ name: String) -> String? { unsafe getenv(name).map { unsafe String(cString: $0) } }
