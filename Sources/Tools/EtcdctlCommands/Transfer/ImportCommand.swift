import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdPlatform
import EtcdWire
import Exports
import Glibc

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
        var file = try read(path, name)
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
        do throws(ClientError) { plan = try self.plan(file.entries, prefix, cluster, context) } catch {
            throw PatientClient.explain(error, then: "Nothing was changed.")
        }
        if !invocation.bool("whole-prefix") { try check.checkDeletions(plan) }
        let isUnderPrefix = !prefix.isEmpty && [file.entries.first, file.entries.last].allSatisfy { $0?.key.starts(with: prefix) ?? true }
        try PlanReport(
            context: context, plan: plan, source: name, deletionNote: "The keys to delete are under \(KeyText.word(prefix)) and not in the file.",
            undoArguments: isUnderPrefix ? UndoSelection.words([prefix]) : nil
        ).carryOut()
    }

    static func read(_ path: String, _ name: String) throws(ExitError) -> ExportFile {
        let descriptor = path == "-" ? 0 : unsafe open(path, O_RDONLY | O_NOCTTY | O_CLOEXEC)
        guard descriptor >= 0 else { throw .input(FileError("open", path, code: errno).description) }
        defer { if path != "-" { close(descriptor) } }
        var status = stat()
        let size = unsafe fstat(descriptor, &status) == 0 ? Int(status.st_size) : 0
        var (bar, done) = (ProgressBar("Reading"), 0)
        defer { bar.interrupt() }
        return try ExportFile(name: name) { () throws(ExitError) in
            let piece = path == "-" ? try StandardStreams.readPiece() : try readPiece(descriptor, path)
            done += piece.count
            if done > 1 << 20 { bar.update(done, of: size) { GoText.size(UInt64($0)) } }
            return piece
        }
    }

    /// The file may be a pipe, which cannot be read at an offset.
    private static func readPiece(_ descriptor: Int32, _ path: String) throws(ExitError) -> [UInt8] {
        var buffer = [UInt8](repeating: 0, count: 1 << 16)
        while true {
            let count = unsafe buffer.withUnsafeMutableBytes { unsafe Glibc.read(descriptor, $0.baseAddress, $0.count) }
            if count >= 0 { return Array(buffer[..<count]) }
            guard errno == EINTR else { throw .input(FileError("read", path, code: errno).description) }
        }
    }

    private static func bytes(_ flag: String, _ invocation: Invocation) -> [UInt8]? {
        invocation.isGiven(flag) ? Array(invocation.text(flag).utf8) : nil
    }

    private static func plan(
        _ entries: [ExportFile.Entry], _ prefix: [UInt8], _ cluster: PatientClient, _ context: CommandContext
    ) throws(ClientError) -> KeyPlan {
        let whole = KeyRange.prefix(prefix)
        return try KeyPlan.make(cluster, reading: entries.first?.key ?? whole.key, dropsLostLeases: context.bool("without-lease")) {
            plan throws(ClientError) in
            plan.expected = entries.count
            guard context.bool("prune") else { return try compare(entries[...], pruning: nil, plan) }
            // Entries that were added by hand may lie outside the prefix, where nothing is pruned.
            let before = entries.prefix { $0.key.compare(prefix.rawSpan) < 0 }
            let under = entries[before.endIndex...].prefix { $0.key.starts(with: prefix) }
            try compare(before, pruning: nil, plan)
            try compare(under, pruning: whole, plan)
            try compare(entries[under.endIndex...], pruning: nil, plan)
        }
    }

    private static func compare(_ entries: ArraySlice<ExportFile.Entry>, pruning: KeyRange?, _ plan: KeyPlan) throws(ClientError) {
        guard let range = pruning ?? entries.last.map({ .range(entries[entries.startIndex].key, $0.key + [0]) }) else { return }
        try plan.compare(range, mode: pruning == nil ? .overwrite : .exact) { visit throws(ClientError) in
            var pair = Mvccpb.KeyValue()
            for entry in entries {
                (pair.key, pair.value, pair.lease) = (entry.key, entry.value, entry.lease)
                try visit(pair)
            }
        }
    }
}
