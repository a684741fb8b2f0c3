import EtcdBase

/// Takes the bytes of a bbolt file in order.
package protocol BoltOutput: AnyObject {
    func write(_ bytes: RawSpan) throws(BackendError)
    /// All bytes have come.
    func end()
}

/// A file that is removed again unless it becomes complete.
final class BoltFile: BoltOutput {
    private var file: NewFile
    private var length = 0
    private var isComplete = false

    /// Replaces a file at `path`.
    init(_ path: String) throws(BackendError) { file = try NewFile(path) }

    deinit { if !isComplete { file.remove() } }

    func write(_ bytes: RawSpan) throws(BackendError) {
        try file.write(bytes, at: length)
        length += bytes.byteCount
        try file.writeBehind(length)
    }

    func end() { isComplete = true }

    /// Writes a whole file. `addPages` returns the number of the root's page. It is called twice, first to lay the pages out.
    static func write(_ path: String, _ addPages: (inout BoltPageWriter) throws(BackendError) -> UInt64) throws(BackendError) {
        let file = try BoltFile(path)
        var draft = BoltPageWriter()
        let root = try addPages(&draft)
        var pages = BoltPageWriter(file, BoltLayout(root: root, pages: draft.nextPage))
        _ = try addPages(&pages)
        try pages.flush()
        file.end()
    }
}
