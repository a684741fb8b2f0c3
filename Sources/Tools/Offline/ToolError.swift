/// The failure of a command: a message for its user, and the exit status.
package struct ToolError: Error, CustomStringConvertible {
    package var description: String
    package var status: Int32

    package init(_ description: String, status: Int32 = 1) {
        self.description = description
        self.status = status
    }
}
