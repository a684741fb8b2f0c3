import CommandLine
import Offline

/// The file of `snapshot status` and of `hashkv`.
extension OpenedDatabase {
    static let flags = [
        UnpackedFile.identityFlag, StoredFiles.uncommittedFlag, InspectionCall.skipHashCheckFlag,
        CommandFlag("wal-dir", nil, .string, "", "directory of the member's log, if it is not in the data directory"),
    ]

    /// Runs `body` with the data of the command's argument as a bbolt file, and tells the user about its log.
    static func reading<Value>(_ input: CommandInput, _ body: (String) throws(ToolError) -> Value) throws(ToolError) -> (Value, LogFindings) {
        let flags = input.flags
        let files = try StoredFiles(snapshot: input.arguments[0], log: flags.text("wal-dir"), takesUncommitted: flags.bool("with-uncommitted"))
        let opened = try OpenedDatabase(files, identityPath: flags.text("identity"))
        let value = try SnapshotCheck.reading(opened, checksDigest: !flags.bool("skip-hash-check"), body)
        opened.findings.tell()
        return (value, opened.findings)
    }
}
