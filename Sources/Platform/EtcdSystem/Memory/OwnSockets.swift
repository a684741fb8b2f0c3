import EtcdBase
import Glibc

/// Separates the socket buffers of this process from those of other processes that are charged to the same control group.
///
/// The group's total is cheap to read. Counting the process's own buffers takes a system call for each socket, so it is repeated only when the total has
/// changed much, or after a second. A smaller change is attributed to this process until then.
package struct OwnSockets: Sendable {
    /// The group's total and this process's part of it at the last count.
    private var counted: (groupBytes: Int, ownBytes: Int) = (0, 0)
    private var nextCount: Instant = .init(nanoseconds: .min)

    package init() {}

    /// The part of `groupBytes` that belongs to this process. It may be wrong by `toleranceBytes`.
    package mutating func bytes(of groupBytes: Int, toleranceBytes: Int, now: Instant, count: () -> Int) -> Int {
        if abs(groupBytes - counted.groupBytes) > toleranceBytes || (groupBytes > toleranceBytes && nextCount <= now) {
            counted = (groupBytes, min(groupBytes, count()))
            nextCount = now + .seconds(1)
        }
        return max(0, counted.ownBytes + groupBytes - counted.groupBytes)
    }

    /// Asks every descriptor, because the sockets of peers and of connections to members count too. Other kinds of file report nothing.
    static func countInProcess() -> Int {
        var tableSize: LineSum = .init(of: "FDSize:")
        // Without the file, the process has probably used up its descriptors.
        guard let status = try? Files.readStream("/proc/self/status") else { return count(below: Int(getdtablesize())) }
        tableSize.add(status[...])
        return count(below: tableSize.total)
    }

    private static func count(below end: Int) -> Int { (0..<Int32(clamping: end)).reduce(0) { $0 + Socket.bufferedBytes($1) } }
}
