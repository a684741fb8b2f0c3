import CommandLine
import EtcdutlCommands
import KeyTools
import MemberFlags
import Offline
import Restoration

/// `etcd-admin kept`, `put-back` and `discard`: the earlier data that restores and members have kept.
enum KeptCommands {
    static func advice(_ kept: String) -> String {
        "The earlier data is kept as \(kept): `put-back \(kept)` returns to it, `discard \(kept)` deletes it\n"
    }

    static var list: Command {
        Command("kept", "List the earlier data that restores and members have kept") { invocation throws(ExitError) in
            let directories = try AdminContext(invocation, needsEndpoints: false).directories()
            for line in directories.keptLines { Terminal.print(line + "\n") }
        }
    }

    static var putBack: Command {
        Command(
            "put-back <name>", "Give all members the data that they had before a restore",
            text: "What they have now is kept in turn. With one member on each machine, run this command on every machine."
        ) { invocation throws(ExitError) in
            try AdminContext.restoring(invocation, needsEndpoints: false, putBackKept)
        }
    }

    private static func putBackKept(_ admin: AdminContext) throws(ExitError) -> [String] {
        let name = try admin.argument("one of the entries that `kept` lists")
        if let machine = admin.machine {
            try MachineRestore(admin, machine).putBack(name)
            return []
        }
        let directories = try admin.directories()
        let replacement = try offline { () throws(ToolError) in try RestoreInterruption.replacement(directories, directories.names) }
        try VolumeCheck(admin: admin, replacement: replacement).run()
        return try offline { () throws(ToolError) in
            try replacement.prepare(kept: name, founders: admin.founders.map(\.name))
            try replacement.stopMembers(timeout: admin.wait)
            RestoreInterruption.enter(.replacing)
            Terminal.print("Put back \(name)\n" + advice(try replacement.commit()))
            return admin.returningMajority(replacement)
        }
    }

    static var discard: Command {
        Command("discard <name>", "Delete data that `kept` lists") { invocation throws(ExitError) in
            let admin = try AdminContext(invocation, needsEndpoints: false)
            let name = try admin.argument("one of the entries that `kept` lists")
            let directories = try admin.directories()
            try offline { () throws(ToolError) in try directories.discard(name) }
            Terminal.print("Deleted \(name)\n")
        }
    }
}
