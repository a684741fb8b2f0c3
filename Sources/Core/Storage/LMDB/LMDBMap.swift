import CEtcdSystem
import EtcdBase
import Glibc

/// The map of a store's file while it is checked: which pages the system should load, and which this process needs no more. Any thread. The
/// caller keeps the map and the descriptors until the check is over.
@safe
struct LMDBMap {
    private let start: UnsafeMutableRawPointer
    private let descriptor: Int32
    /// The same file, opened to be read through the system's cache.
    private let cached: Int32
    private let directBytesMin: Int

    /// A file with so many bytes of leaves is read past the system's cache, as far as it is not there yet. Filling the cache can take several times
    /// as long as the disk needs, and such a store has some ten million keys, of which few are read soon. A smaller one stays in the cache for
    /// the first requests.
    static let directBytesMin = 4 << 30

    init(_ start: UnsafeMutableRawPointer, descriptor: Int32, cached: Int32, directBytesMin: Int = LMDBMap.directBytesMin) {
        unsafe self.start = start
        self.descriptor = descriptor
        self.cached = cached
        self.directBytesMin = directBytesMin
    }

    /// Has the system load one page, and does not wait. Without this, the first use of the page would load all that lies behind it.
    func expect(_ page: Int) { expect(page..<page + 1) }

    func expect(_ pages: Range<Int>) { Self.expect(pages, inMapAt: unsafe UInt(bitPattern: start)) }

    /// Linux may cut a request that is longer than the disk's read-ahead, which is 128 KiB by default.
    private static let requestPages = 32

    static func expect(_ pages: Range<Int>, inMapAt start: UInt) {
        for first in stride(from: pages.lowerBound, to: pages.upperBound, by: requestPages) {
            let bytes = bytes(first..<min(first + requestPages, pages.upperBound))
            unsafe madvise(UnsafeMutableRawPointer(bitPattern: start + UInt(bytes.lowerBound)), bytes.count, MADV_WILLNEED)
        }
    }

    /// The pages leave this process's resident memory.
    func release(_ pages: Range<Int>) {
        let bytes = Self.bytes(pages)
        unsafe madvise(start + bytes.lowerBound, bytes.count, MADV_DONTNEED)
    }

    /// The kernel's pages may be larger than ours.
    private static func bytes(_ pages: Range<Int>) -> Range<Int> {
        let first = pages.lowerBound * LMDBFormat.pageBytes
        return first - first % Int(getpagesize())..<pages.upperBound * LMDBFormat.pageBytes
    }

    /// Whether the system's cache lacks more than a quarter of these pages, judged by a few. `mincore` would tell of all, but systemd ends a service for
    /// that call: it is not in `@system-service`.
    func isOnDisk(_ pages: Range<Int>) -> Bool {
        let samples = Array(stride(from: pages.lowerBound, to: pages.upperBound, by: max(1, pages.count / 4)))
        return samples.count { csystem_is_on_disk(cached, Int64($0 * LMDBFormat.pageBytes)) != 0 } * 4 > samples.count
    }

    /// Nil: everything is to be read through the map.
    func makeReader(leafCount: Int, partPages: Int) -> LMDBDirectReader? {
        guard leafCount * LMDBFormat.pageBytes >= directBytesMin, partPages > 0 else { return nil }
        return LMDBDirectReader(self, descriptor: descriptor, partPages: partPages)
    }
}
