import Testing

@testable import EtcdBase

@Suite struct SteadySyncTests {
    /// Disks by the microseconds of a sync and their megabytes a second: a local SSD, a network volume, a spinning disk.
    @Test(arguments: [(200, 500), (2000, 250), (2000, 1000), (10_000, 150)])
    func `a piece takes a few syncs of the disk, and leaves the file at least half of its speed`(syncMicroseconds: Int, megabytes: Int) {
        var sync = SteadySync()
        var (bytes, microseconds) = (0, 0)
        for piece in 0..<640 {
            let count = piece % 64 == 0 ? 4096 : sync.pieceBytes
            // One probe meets a busy disk.
            let time = syncMicroseconds + count / megabytes + (piece == 128 ? 500_000 : 0)
            sync.endPiece(after: Int64(time) * 1000)
            guard piece != 128 else { continue }
            #expect(time <= 4 * syncMicroseconds)
            (bytes, microseconds) = (bytes + count, microseconds + time)
        }
        #expect(2 * bytes >= microseconds * megabytes)
    }

    @Test func `every byte is written once, and a sync that fails is reported`() {
        var sync = SteadySync()
        var parts: [Range<Int>] = []
        #expect(sync.write(1000, to: -1) { parts.append($0) } == 0)
        #expect(sync.write(10_000, to: -1) { parts.append($0) } != 0)
        #expect(parts == [0..<1000, 0..<3096])
    }
}
