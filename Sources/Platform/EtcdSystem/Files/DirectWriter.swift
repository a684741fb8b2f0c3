import CEtcdSystem
import EtcdBase
import Glibc

/// Writes a long file from its beginning to its end, past the system's cache. That spares a copy of every byte, and a backup on a member's machine does not
/// push the member's database out of the memory. Where the file system does not allow it, the file is written as usual.
///
/// One block is filled while a second thread writes the one before. One thread at a time may use it.
@safe
package final class DirectWriter {
    private let target: Target
    private let early: EarlySync
    /// Two blocks, which take turns.
    private let memory: UnsafeMutableRawPointer
    private var helper: HelperThread?
    package private(set) var byteCount = 0
    /// Leaves the disk to others after each piece (`SteadySync`).
    package var isSteady = false

    /// A multiple of every disk's sector, and one huge page.
    static let blockBytes = Int(CSYSTEM_HUGE_PAGE_BYTES)

    /// Belongs to the second thread while there is one.
    private final class Target {
        let file: FileDescriptor
        var isDirect: Bool
        var failure: FileError?
        private var steadySync = SteadySync()

        init(_ file: consuming FileDescriptor) {
            isDirect = csystem_set_direct(file.descriptor, 1) == 0
            self.file = file
        }

        func write(_ bytes: RawSpan, at offset: Int) {
            do throws(FileError) { try file.write(bytes, at: offset) } catch {
                // Some file systems accept the mode and refuse the write. So do all after a write that was cut short.
                guard isDirect, error.code == EINVAL else { return failure = error }
                useCache()
                write(bytes, at: offset)
            }
        }

        func writeSteadily(_ bytes: RawSpan, at offset: Int) {
            var sync = steadySync
            let code = sync.write(bytes.byteCount, to: file.descriptor) { write(bytes.extracting($0), at: offset + $0.lowerBound) }
            steadySync = sync
            if code != 0 { failure = failure ?? FileError("sync", file.path, code: code) }
        }

        func useCache() {
            if isDirect { csystem_set_direct(file.descriptor, 0) }
            isDirect = false
        }
    }

    /// Replaces the content of a file at `path`.
    package init(_ path: String) throws(FileError) {
        target = Target(try FileDescriptor(path, [.write, .create, .truncate]))
        early = EarlySync(path)
        unsafe memory = .allocate(byteCount: 2 * Self.blockBytes, alignment: Self.blockBytes)
        unsafe csystem_advise_huge_pages(memory, 2 * Self.blockBytes)
    }

    deinit {
        helper.take()?.wait()
        unsafe memory.deallocate()
    }

    /// The error may be about bytes that came earlier. After it, the file is of no use.
    package func append(_ bytes: RawSpan) throws(FileError) {
        var done = 0
        while done < bytes.byteCount {
            let count = min(bytes.byteCount - done, Self.blockBytes - byteCount % Self.blockBytes)
            unsafe bytes.withUnsafeBytes { unsafe place(of: byteCount).copyMemory(from: $0.baseAddress! + done, byteCount: count) }
            done += count
            byteCount += count
            guard byteCount % Self.blockBytes == 0 else { continue }
            try awaitHelper()
            let start = byteCount - Self.blockBytes
            if !isSteady { early.reached(start) }
            let block = unsafe place(of: start)
            helper = HelperThread { [target, isSteady] in
                let bytes = unsafe RawSpan(_unsafeStart: block, byteCount: Self.blockBytes)
                if isSteady { target.writeSteadily(bytes, at: start) } else { target.write(bytes, at: start) }
            }
        }
    }

    /// Writes the rest. To be called once, after the last bytes.
    package func finish() throws(FileError) {
        try awaitHelper()
        // Only whole sectors can be written directly.
        target.useCache()
        let rest = byteCount % Self.blockBytes
        try target.file.write(unsafe RawSpan(_unsafeStart: place(of: byteCount - rest), byteCount: rest), at: byteCount - rest)
    }

    /// Makes the finished file durable.
    package func sync() throws(FileError) {
        let code = early.end()
        if code != 0 { throw FileError("sync", target.file.path, code: code) }
        try target.file.sync()
    }

    /// Where the byte at this offset of the file waits in memory.
    private func place(of offset: Int) -> UnsafeMutableRawPointer { unsafe memory + offset % (2 * Self.blockBytes) }

    private func awaitHelper() throws(FileError) {
        helper.take()?.wait()
        if let failure = target.failure { throw failure }
    }
}
