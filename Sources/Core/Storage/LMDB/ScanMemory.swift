import Glibc

/// Counts the resident memory that a scan adds by reading the database through its memory map.
///
/// Rows that clients have already read add nothing. Counting them would unmap the pages that are in use, and each scan would have to map them again.
struct ScanMemory {
    private var readBytes: Int = 0
    /// The scan's `readBytes` and the process's resident file pages, in bytes, when the scan became long.
    private var baseline: (readBytes: Int, residentBytes: Int?)?

    /// A shorter scan counts every byte, because asking the kernel takes several microseconds.
    private static let longScanBytes: Int = 64 << 10

    var isReportDue: Bool { readBytes > LMDBEnvironment.scannedBytesMax }

    mutating func note(reading bytes: Int) {
        let becomesLong = baseline == nil && readBytes + bytes > Self.longScanBytes
        if becomesLong { baseline = (readBytes, Self.residentFileBytes()) }
        readBytes += bytes
    }

    /// Returns the bytes added since the last call.
    mutating func takeAddedBytes() -> Int {
        defer { self = ScanMemory() }
        guard let baseline, let before = baseline.residentBytes, let after = Self.residentFileBytes() else { return readBytes }
        let hasAnotherThreadUnmapped = after < before
        return hasAnotherThreadUnmapped ? readBytes : min(readBytes, baseline.readBytes + after - before)
    }

    /// The third field of /proc/self/statm. Nil if the file cannot be read.
    private static func residentFileBytes() -> Int? {
        let descriptor = unsafe open("/proc/self/statm", O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { return nil }
        defer { close(descriptor) }
        var text = [UInt8](repeating: 0, count: 128)
        let count = unsafe read(descriptor, &text, text.count)
        let fields = text.prefix(max(count, 0)).split(separator: UInt8(ascii: " "))
        // A sandbox that does not count file pages reports 0, although the executable has some.
        guard fields.count > 2, let pages = Int(String(decoding: fields[2], as: UTF8.self)), pages > 0 else { return nil }
        return pages * Int(getpagesize())
    }
}
