import EtcdBase
import EtcdSystem
import Peer
import TestSupport
import Testing

@testable import Member

@Suite struct SnapshotPipeTests {
    private static let pieceBytes = 256 << 10

    /// Different for each place.
    private func bytes(from offset: Int, _ count: Int) -> Bytes {
        var buffer = ByteBuffer(capacity: count)
        for place in stride(from: offset, to: offset + count, by: 8) { buffer.append(littleEndian: UInt64(place)) }
        return Bytes(buffer.freeze())
    }

    private func read(_ pipe: SnapshotPipe, _ count: Int, at offset: Int) throws -> Bytes? {
        var buffer = ByteBuffer()
        return try pipe.read(count, at: offset, into: &buffer) ? Bytes(buffer.freeze()) : nil
    }

    @Test func `a reader gets what is written, and nothing before`() throws {
        let directory = try TemporaryDirectory()
        let pipe = SnapshotPipe(directory.path + "/tmp")
        #expect(try read(pipe, 8, at: 0) == nil)
        var written = 0
        // Longer than one of its files.
        while written < 33 << 20 {
            try pipe.write(bytes(from: written, Self.pieceBytes + 8).span)
            written += Self.pieceBytes + 8
        }
        for offset in stride(from: 0, to: written - 4096, by: 4096) {
            guard try read(pipe, 4096, at: offset) == bytes(from: offset, 4096) else {
                Issue.record("other bytes at \(offset)")
                return
            }
        }
        #expect(try read(pipe, 16, at: written - 8) == nil)
        #expect(try Files.list(directory.path) == [])
    }

    @Test func `what a single reader has taken goes from the disk`() throws {
        let directory = try TemporaryDirectory()
        let pipe = SnapshotPipe(directory.path + "/tmp", budget: .init(blocks: 0))
        pipe.beginReadingOnce()
        var offset = 0
        while offset < Repetitions.count(200, few: 80) << 20 {
            let piece = bytes(from: offset, Self.pieceBytes)
            try pipe.write(piece.span)
            #expect(try read(pipe, Self.pieceBytes, at: offset) == piece)
            offset += Self.pieceBytes
        }
        #expect(!pipe.isFull)
        #expect(pipe.heldBytes <= 64 << 20)
    }

    @Test func `a reader that is behind is noticed, and finds everything`() throws {
        let directory = try TemporaryDirectory()
        let pipe = SnapshotPipe(directory.path + "/tmp")
        pipe.beginReadingOnce()
        for number in 0..<400 { try pipe.write(bytes(from: number * Self.pieceBytes, Self.pieceBytes).span) }
        #expect(pipe.isFull && pipe.heldBytes == 100 << 20)
        #expect(try read(pipe, Self.pieceBytes, at: 0) == bytes(from: 0, Self.pieceBytes))
        #expect(try read(pipe, Self.pieceBytes, at: 399 * Self.pieceBytes) == bytes(from: 399 * Self.pieceBytes, Self.pieceBytes))
        #expect(!pipe.isFull)
    }

    /// A file in this folder cannot be made, so that writing one is an error.
    private static let nowhere = "/proc/nowhere/tmp"

    @Test func `a reader that keeps up needs no file, whatever the lengths of writes and reads`() throws {
        let pipe = SnapshotPipe(Self.nowhere, budget: .init(blocks: 6))
        pipe.beginReadingOnce()
        var (written, taken) = (0, 0)
        for count in [8, 3 << 20, Self.pieceBytes + 8, 1 << 20, 2 << 20, 24, 3 << 20] {
            try pipe.write(bytes(from: written, count).span)
            written += count
            while let piece = try read(pipe, 40_000, at: taken) {
                try #require(piece == bytes(from: taken, 40_000))
                taken += 40_000
            }
        }
        #expect(written - taken < 40_000)
    }

    @Test func `snapshots share their memory, and go on in files when it is used up`() throws {
        let directory = try TemporaryDirectory()
        let budget = SnapshotBlock.Budget(blocks: 2)
        let content = bytes(from: 0, 3 << 20)
        do {
            let (first, second) = (SnapshotPipe(directory.path + "/tmp", budget: budget), SnapshotPipe(Self.nowhere, budget: budget))
            for pipe in [first, second] { pipe.beginReadingOnce() }
            try first.write(content.span)
            #expect(throws: (any Error).self) { try second.write(content.slice(0, count: 8).span) }
            #expect(try read(first, content.count, at: 0) == content)
        }
        let later = SnapshotPipe(Self.nowhere, budget: budget)
        later.beginReadingOnce()
        try later.write(content.slice(0, count: 2 << 20).span)
    }

    @Test func `when the writer fails, the reader gets what there is, and then the reason`() throws {
        let directory = try TemporaryDirectory()
        let pipe = SnapshotPipe(directory.path + "/tmp")
        try pipe.write(bytes(from: 0, 64).span)
        pipe.fail("the disk is full")
        #expect(try read(pipe, 64, at: 0) == bytes(from: 0, 64))
        #expect(throws: SnapshotReadError("the disk is full")) { try read(pipe, 8, at: 64) }
    }
}
