/// Tells the core whether an operation that cannot be split fits into the memory that is free at this moment.
///
/// A question costs several system calls, so only operations of a megabyte or more ask. The answer never changes what a log entry does.
package struct FreeMemory: Sendable {
    /// Whether the process can take so many more bytes for a moment.
    package var fitsWork: @Sendable (Int) -> Bool = { _ in true }
    /// Whether a client may have so many bytes unread without being disconnected for them.
    package var fitsResponse: @Sendable (Int) -> Bool = { _ in true }
    /// Names the memory limit, and the setting that raises it.
    package var shortageText: String = ""

    /// Everything fits.
    package init() {}
}
