import CEtcdSystem
import Glibc

/// Syncs a long file after each piece, so that a sync of another file on the same disk, the log above all, waits for one piece at most.
///
/// A piece is as long as the disk writes in a few of its shortest syncs. So about half of the disk's speed is left for the file, whatever the disk is.
package struct SteadySync {
    /// Of all pieces but the probes.
    private(set) var pieceBytes = SteadySync.pieceBytesMin
    private var pieces = 0
    /// What the open piece lacks, and the nanoseconds that it has taken so far.
    private var bytesLeft = SteadySync.probeBytes
    private var time: Int64 = 0
    /// The shortest time of a probe lately.
    private var probeTime = Int64.max / 16

    /// A shorter file is written in a second or so, at full speed.
    package static let worthwhileBytes = 512 << 20
    private static let (pieceBytesMin, pieceBytesMax) = (256 << 10, 4 << 20)
    /// One piece in `probeInterval` is a single page, whose time is that of a sync alone.
    private static let (probeBytes, probeInterval) = (4096, 64)

    package init() {}

    /// Has `write` put `count` bytes into the file, in parts that begin at multiples of 4 KiB if all earlier ones have. Returns the error number of a
    /// sync that has failed, or 0.
    package mutating func write<Failure: Error>(
        _ count: Int, to descriptor: Int32, _ write: (Range<Int>) throws(Failure) -> Void
    ) throws(Failure) -> Int32 {
        var done = 0
        while done < count {
            let (part, start) = (min(count - done, bytesLeft), csystem_nanoseconds())
            try write(done..<done + part)
            (done, bytesLeft) = (done + part, bytesLeft - part)
            if bytesLeft == 0, fdatasync(descriptor) != 0 { return csystem_errno() }
            time += csystem_nanoseconds() - start
            if bytesLeft == 0 { endPiece(after: exchange(&time, with: 0)) }
        }
        return 0
    }

    mutating func endPiece(after time: Int64) {
        if pieces % Self.probeInterval == 0 {
            // A single slow probe must not make the pieces long.
            probeTime = min(time, probeTime + probeTime / 4)
        } else if time < 2 * probeTime {
            pieceBytes = min(2 * pieceBytes, Self.pieceBytesMax)
        } else if time > 4 * probeTime {
            pieceBytes = max(pieceBytes / 2, Self.pieceBytesMin)
        }
        pieces += 1
        bytesLeft = pieces % Self.probeInterval == 0 ? Self.probeBytes : pieceBytes
    }
}
