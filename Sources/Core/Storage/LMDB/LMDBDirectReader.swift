import CEtcdSystem
import EtcdBase
import Glibc

/// Reads parts of a store's file into memory of its own, the next one on a second thread while the caller uses the one before. One thread at a time
/// may use it.
///
/// It reports no error. The caller then reads that part through the map, which finds out what is wrong.
@safe
final class LMDBDirectReader {
    private let map: LMDBMap
    private let descriptor: Int32
    /// Room for two parts, which take turns.
    private let memory: UnsafeMutableRawPointer
    private let partBytes: Int
    private var helper: HelperThread?
    private var coming: Read?
    private var readCount = 0

    /// Belongs to the second thread while there is one.
    @safe
    private final class Read {
        let pages: Range<Int>
        let target: UnsafeMutableRawPointer
        private(set) var isComplete = false

        init(_ pages: Range<Int>, into target: UnsafeMutableRawPointer) {
            self.pages = pages
            unsafe self.target = target
        }

        var byteCount: Int { pages.count * LMDBFormat.pageBytes }

        func run(_ descriptor: Int32) {
            isComplete = unsafe pread(descriptor, target, byteCount, pages.lowerBound * LMDBFormat.pageBytes) == byteCount
        }
    }

    /// `partPages`: no part has more.
    init(_ map: LMDBMap, descriptor: Int32, partPages: Int) {
        self.map = map
        self.descriptor = descriptor
        partBytes = partPages * LMDBFormat.pageBytes
        unsafe memory = .allocate(byteCount: 2 * partBytes, alignment: Int(CSYSTEM_HUGE_PAGE_BYTES))
        unsafe csystem_advise_huge_pages(memory, 2 * partBytes)
    }

    deinit {
        helper.take()?.wait()
        unsafe memory.deallocate()
    }

    /// The pages of `part` if it was the `next` of the call before, and had to come from the disk. They are valid until the next call.
    @_lifetime(borrow self)
    func advance(to part: Range<Int>, next: Range<Int>?) -> RawSpan? {
        helper.take()?.wait()
        let done = coming.take()
        if let next, map.isOnDisk(next) {
            precondition(next.count * LMDBFormat.pageBytes <= partBytes)
            let read = unsafe Read(next, into: memory + readCount % 2 * partBytes)
            readCount += 1
            coming = read
            helper = HelperThread { [descriptor] in read.run(descriptor) }
        }
        guard let done, done.pages == part, done.isComplete else { return nil }
        return unsafe _overrideLifetime(RawSpan(_unsafeStart: done.target, byteCount: done.byteCount), borrowing: self)
    }
}
