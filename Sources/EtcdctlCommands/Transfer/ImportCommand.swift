import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdPlatform
import EtcdWire
import Glibc

/// Writes the keys of an export. Decides under which prefix they go, and where keys may be pruned.
enum ImportCommand {
    static var command: Command {
        Command(
            "import [options] <filename>", "Write the keys of an export to the cluster",
            text: """
                Reads a file of `etcdctl export` or `etcdctl get -w json`; - is standard input. A file with a mistake changes nothing.
                Only keys that differ are written, and none that somebody changes meanwhile. After an interruption, the same command writes the rest.
                A key is attached to its lease if that exists in this cluster; otherwise it is named and left out.
                """,
            examples: """
                etcdctl import app.json --dry-run
                etcdctl import app.json --prefix /staging/app/ --prune
                """, flags: flags + PlanReport.flags, run: run)
    }

    private static let flags: [CommandFlag] = [
        .string("prefix", "put the keys under this prefix in place of the one that was exported"),
        .string("source-prefix", "take only the file's keys under this prefix, and treat it as the one that was exported"),
        .bool("prune", "delete the keys under the prefix that the file does not have"),
        .bool("all-keys", "confirms --prune with an empty prefix, which concerns every key of the cluster"),
    ]

    private static func run(_ invocation: Invocation) throws(ExitError) {
        guard invocation.arguments.count == 1 else { throw .arguments("import needs one file, or - for standard input") }
        let path = invocation.arguments[0]
        let name = path == "-" ? "standard input" : path
        var file = try read(path, name)
        let prefix = try place(&file, name, invocation)
        let context = CommandContext(invocation)
        let cluster = try PatientClient(context)
        try PlanReport.checkFormat(context)
        let plan: KeyPlan
        do throws(ClientError) { plan = try self.plan(file.entries, prefix, cluster, context) } catch {
            throw PatientClient.explain(error, then: "Nothing was changed.")
        }
        let isUnderPrefix = !prefix.isEmpty && [file.entries.first, file.entries.last].allSatisfy { $0?.key.starts(with: prefix) ?? true }
        try PlanReport(
            context: context, plan: plan, source: name, deletionNote: "The keys to delete are under \(PlanReport.text(prefix)) and not in the file.",
            undoArguments: isUnderPrefix ? UndoSelection.words([prefix]) : nil
        ).carryOut()
    }

    private static func read(_ path: String, _ name: String) throws(ExitError) -> ExportFile {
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

    /// Gives the keys the names that they get in the cluster, and returns their prefix there.
    private static func place(_ file: inout ExportFile, _ name: String, _ invocation: Invocation) throws(ExitError) -> [UInt8] {
        let (source, target) = (bytes("source-prefix", invocation), bytes("prefix", invocation))
        let prunes = invocation.bool("prune")
        if let source {
            // The file says nothing about keys outside the prefix that was exported.
            if let exported = file.prefix, prunes, !source.starts(with: exported) {
                throw .arguments("\(name) has only the keys under \(PlanReport.text(exported)), so --prune cannot cover \(PlanReport.text(source))")
            }
            file.keep(under: source)
            if file.entries.isEmpty { throw .arguments("\(name) has no key under \(PlanReport.text(source)); check --source-prefix") }
        }
        guard let old = source ?? file.prefix else {
            if target == nil, !prunes { return [] }
            throw .arguments("\(name) does not say which prefix it holds, which --prefix and --prune need; name it with --source-prefix")
        }
        if let target { try file.move(from: old, to: target, name: name) }
        if prunes, file.isPartial { throw .arguments("\(name) is the answer to a get that left out keys, which --prune would delete") }
        if prunes, (target ?? old).isEmpty, !invocation.bool("all-keys") {
            throw .arguments("the prefix is empty, so --prune would delete every key that the file lacks; add --all-keys, or name --source-prefix")
        }
        // An empty export empties its own prefix. Elsewhere, a file without a key for the prefix is mostly that of a mistyped one.
        let prefix = target ?? old
        if prunes, prefix != old || !file.entries.isEmpty, !file.entries.contains(where: { $0.key.starts(with: prefix) }) {
            throw .arguments(
                "\(name) has no key under \(PlanReport.text(old)), so --prune would delete all under \(PlanReport.text(prefix)); "
                    + "if that is meant, use `etcdctl del --prefix`")
        }
        return prefix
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
        try plan.compare(range, surplus: pruning == nil ? .ignore : .delete) { visit throws(ClientError) in
            var pair = Mvccpb.KeyValue()
            for entry in entries {
                (pair.key, pair.value, pair.lease) = (entry.key, entry.value, entry.lease)
                try visit(pair)
            }
        }
    }
}
