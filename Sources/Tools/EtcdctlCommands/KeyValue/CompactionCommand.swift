import CommandLine
import EtcdBase
import EtcdClientCore
import KeyTools
import TextFormats

enum CompactionCommand {
    static var command: Command {
        Command.v3(
            "compaction [options] <revision>", "Forget the history before a revision",
            text: """
                Keys keep the value that they had at the revision, and all later values. Earlier revisions can no longer be read or
                watched. The freed space is reused for new data; `etcdctl defrag` returns it to the file system.
                """,
            examples: "etcdctl compaction 1500",
            flags: [.bool("physical", "wait until the database has removed the old values")]
        ) { context throws(ExitError) in
            guard context.arguments.count == 1 else { throw .arguments("compaction command needs 1 argument") }
            let revision: Int64
            do throws(GoTextError) { revision = try GoText.int(context.arguments[0], radix: 10) } catch {
                throw ExitError(ExitError.Status.error, "\(error)")
            }
            let client = try context.client()
            // Physical compaction may take any time.
            if context.bool("physical") { client.waitWhileMemberLives() }
            try attempt { () throws(ClientError) in try client.compact(revision, physical: context.bool("physical")) }
            Terminal.print("compacted revision \(revision)\n")
        }
    }
}
