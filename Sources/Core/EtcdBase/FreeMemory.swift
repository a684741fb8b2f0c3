/// Tells the core whether an operation that cannot be split fits into the memory that is free at this moment.
///
/// A question costs several system calls, so only operations of a megabyte or more ask. The answer never changes what a log entry does.
package struct FreeMemory: Sendable {
    /// Whether the process can take so many more bytes for a moment.
    package var fitsWork: @Sendable (Int) -> Bool = { _ in true }
    /// Whether a client may have so many bytes unread without being disconnected for them.
    package var fitsResponse: @Sendable (Int) -> Bool = { _ in true }
    /// Whether log entries may take so many more bytes without slowing any client down.
    package var fitsBacklog: @Sendable (Int) -> Bool = { _ in true }
    /// How much more data may be stored while so many bytes are kept free. Negative if those are not free.
    package var roomBeside: @Sendable (Int) -> Int = { _ in .max }
    /// Whether the database's file takes memory, as on tmpfs.
    package var holdsFiles: Bool = false
    /// Names the memory limit, and the setting that raises it.
    package var shortageText: String = ""
    /// The same, if the stored data takes the memory.
    package var fullText: String = ""

    /// Everything fits.
    package init() {}
}
