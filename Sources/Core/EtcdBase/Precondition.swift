// These functions hide the standard library's functions in every file that imports this module. In an optimized build, the standard ones drop
// the message, the file and the line. A message goes into the crash report, so it must not contain a key, a value or a secret.
// The bounds checks that are inlined into every encoder and decoder call `Swift.precondition`, and trap like an array's index.

@inlinable @_transparent
package func precondition(
    _ condition: @autoclosure () -> Bool, _ message: @autoclosure () -> String = String(), file: StaticString = #fileID, line: UInt = #line
) {
    if !_fastPath(condition()) { failCheck(message(), file: file, line: line) }
}

@inlinable @_transparent
package func preconditionFailure(_ message: @autoclosure () -> String = String(), file: StaticString = #fileID, line: UInt = #line) -> Never {
    failCheck(message(), file: file, line: line)
}

/// The attribute tells the optimizer that the process ends here, so the caller needs no extra reference counting for this branch.
@usableFromInline @inline(never) @_semantics("programtermination_point")
func failCheck(_ message: String, file: StaticString, line: UInt) -> Never { fatalError(message, file: file, line: line) }
