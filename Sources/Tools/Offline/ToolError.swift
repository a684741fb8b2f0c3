/// The failure of a command: a message for its user, and the exit status.
package struct ToolError: Error, CustomStringConvertible {
    package var description: String
    package var status: Int32

    package init(_ description: String, status: Int32 = 1) {
        self.description = description
        self.status = status
    }
}

/// Any error of `body`, as the failure of a command.
package func reported<Value>(_ body: () throws -> Value) throws(ToolError) -> Value {
    do { return try body() } catch { throw error as? ToolError ?? ToolError("\(error)") }
}
