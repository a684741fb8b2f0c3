import CommandLine
import EtcdBase
import EtcdClientCore
import Exports
import KeyTools

/// Writes the keys of an export. `ImportPlace` decides under which prefix they go, and `ImportFileCheck` whether the file can be trusted.
enum ImportCommand {
    static var command: Command {
        Command(
            "import [options] <filename>", "Write the keys of an export to the cluster",
            text: """
                Reads the output of `etcdctl export`, `etcdctl get -w json` or `consul kv export`; - is standard input. If the file
                contains an error, nothing is changed. Only keys that differ are written, and keys that another client changes during
                the import are skipped. If the command is interrupted, run it again to write the rest.
                A key is attached to its lease if the lease exists in this cluster. Otherwise the key is reported and skipped.
                """,
            examples: """
                etcdctl import app.json --dry-run
                etcdctl import app.json --prefix /staging/app/ --prune
                """, flags: flags + PlanReport.flags, run: run)
    }

    private static let flags: [CommandFlag] = [
        .string("prefix", "put the keys under this prefix in place of the exported prefix"),
        .string("source-prefix", "import only the file's keys under this prefix, and treat it as the exported prefix"),
        .bool("prune", "delete the keys under the prefix that are not in the file"),
        .bool("all-keys", "confirms --prune with an empty prefix, which affects every key of the cluster"),
        .bool("whole-prefix", "confirms for --prune that the file contains every key to keep under the prefix"),
    ]

    private static func run(_ invocation: Invocation) throws(ExitError) {
        guard invocation.arguments.count == 1 else { throw .arguments("import needs one file, or - for standard input") }
        let path = invocation.arguments[0]
        let name = path == "-" ? "standard input" : path
        var file = try ExportFile.read(path, name)
        let wish = ImportPlace.Wish(
            source: bytes("source-prefix", invocation), target: bytes("prefix", invocation), prunes: invocation.bool("prune"),
            allowsAllKeys: invocation.bool("all-keys"))
        let place = try ImportPlace(&file, name: name, wish)
        let prefix = place.new
        let context = CommandContext(invocation)
        let cluster = try PatientClient(context)
        try PlanReport.checkFormat(context)
        let check = ImportFileCheck(file: file, name: name, place: place, cluster: cluster)
        try check.checkValues()
        (file.warnings + place.warnings).forEach(Terminal.warn)
        let plan: KeyPlan
        do throws(ClientError) {
            plan = try .importing(file.entries, prefix, cluster, prunes: context.bool("prune"), dropsLostLeases: context.bool("without-lease"))
        } catch {
            throw PatientClient.explain(error, then: "Nothing was changed.")
        }
        if !invocation.bool("whole-prefix") { try check.checkDeletions(plan) }
        let isUnderPrefix = !prefix.isEmpty && [file.entries.first, file.entries.last].allSatisfy { $0?.key.starts(with: prefix) ?? true }
        try PlanReport(
            context: context, plan: plan, source: name, deletionNote: "The keys to delete are under \(KeyText.word(prefix)) and not in the file.",
            undoArguments: isUnderPrefix ? UndoSelection.words([prefix]) : nil
        ).carryOut()
    }

    private static func bytes(_ flag: String, _ invocation: Invocation) -> [UInt8]? {
        invocation.isGiven(flag) ? Array(invocation.text(flag).utf8) : nil
    }
}
