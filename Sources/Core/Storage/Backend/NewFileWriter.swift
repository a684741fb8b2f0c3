import EtcdBase

/// Writes a `NewFile` in order on a second thread, while its owner makes the next bytes. Providing the memory for a file's pages takes the system longer than
/// everything else in an import.
///
/// One thread at a time uses it.
final class NewFileWriter {
    /// Belongs to the second thread while there is one.
    private final class Work {
        var file: NewFile
        var bytes = ByteBuffer()
        var failure: BackendError?

        init(_ file: consuming NewFile) { self.file = file }

        func write(at offset: Int) {
            do throws(BackendError) {
                for start in stride(from: 0, to: bytes.count, by: NewFileWriter.pieceBytes) {
                    let count = min(NewFileWriter.pieceBytes, bytes.count - start)
                    try file.append(bytes.span._extracting(unchecked: start, count: count), at: offset + start)
                }
            } catch { failure = error }
        }
    }

    private static let pieceBytes = 512 << 10

    private let work: Work
    private var helper: HelperThread?

    init(_ path: String, _ pace: WritingPace) throws(BackendError) { work = Work(try NewFile(path, pace)) }

    /// Takes the bytes, and leaves an empty buffer in their place. The error is about earlier ones.
    func begin(writing bytes: inout ByteBuffer, at offset: Int) throws(BackendError) {
        try wait()
        swap(&bytes, &work.bytes)
        bytes.removeAll()
        helper = HelperThread { [work] in work.write(at: offset) }
    }

    /// Returns when these bytes and all earlier ones are in the file.
    func write(_ bytes: RawSpan, at offset: Int) throws(BackendError) {
        try wait()
        try work.file.write(bytes, at: offset)
    }

    private func wait() throws(BackendError) {
        helper.take()?.wait()
        if let failure = work.failure { throw failure }
    }
}
