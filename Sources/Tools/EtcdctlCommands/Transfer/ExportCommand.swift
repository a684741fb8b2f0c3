import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdSystem
import EtcdWire
import Exports
import Glibc
import KeyTools
import TextFormats

/// Writes the keys of one revision as text. Decides that only a complete export gets its closing brackets, and a file its name.
enum ExportCommand {
    static var command: Command {
        Command(
            "export [options] [prefix]", "Write the keys under a prefix as text that `import` reads",
            text: """
                The export is editable JSON with one key per line, all read at the same revision. Any bytes that are not text are
                encoded as base64. Without a prefix, all keys are exported. The file records each key's lease ID, but contains no
                leases, users or revision history. Use `snapshot save` to keep those.
                """,
            examples: """
                etcdctl export /app/ > app.json
                etcdctl export /app/ --rev 41 --output app.json
                """,
            flags: [
                .int("rev", "export the keys as of this revision (0: the newest)"),
                .string("output", "o", default: "-", "file to write, which gets its final name when it is complete; - is standard output"),
            ], run: run
        ).taking(atMost: 1).takingBytes
    }

    private typealias Write = ([UInt8]) throws(ExitError) -> Void

    private static func run(_ invocation: Invocation) throws(ExitError) {
        let name = invocation.text("output")
        guard invocation.int("rev") >= 0 else { throw .arguments("--rev must be 0 or more, not \(invocation.int("rev"))") }
        try invocation.checkRevision("rev")
        guard !name.isEmpty else { throw .arguments("--output needs a file, or - for standard output") }
        // Unlike a snapshot, an export may go to a terminal.
        var place: OutputPlace?
        do throws(OutputFailure) { if name != "-" { place = try OutputPlace(name) } } catch { throw failure(error) }
        let context = CommandContext(invocation)
        context.printsData = place?.isStandardOutput ?? true
        let cluster = try PatientClient(context)
        let summary: String
        switch place {
        case nil:
            summary = try export(cluster, context) { bytes throws(ExitError) in
                Terminal.print(bytes)
                try StandardStreams.checkOutput()
            }
        case .pipe(let pipe):
            summary = try export(cluster, context) { bytes throws(ExitError) in try checked { () throws(FileError) in try pipe.append(bytes.rawSpan) }
            }
            try checked(pipe.finish)
        case .file(let path): summary = try export(to: path, cluster, context)
        }
        if !context.printsData { Terminal.print("Exported \(summary) to \(name)\n") }
    }

    private static func export(to path: String, _ cluster: PatientClient, _ context: CommandContext) throws(ExitError) -> String {
        let part: PartFile
        do throws(OutputFailure) { part = try PartFile(for: path) } catch { throw failure(error) }
        // An interrupted command removes the incomplete file.
        let signals = SignalWatch(cluster.client.loop) { number in
            part.discard()
            Glibc.exit(128 + number)
        }
        defer {
            part.discard()
            signals.end()
        }
        let file: DirectWriter
        do throws(FileError) { file = try DirectWriter(part.path) } catch { throw failure(.file(error)) }
        let summary = try export(cluster, context, replacing: path) { bytes throws(ExitError) in
            try checked { () throws(FileError) in try file.append(bytes.rawSpan) }
        }
        try checked { () throws(FileError) in
            try file.finish()
            try file.sync()
            try part.publish()
        }
        return summary
    }

    /// Returns what was exported, in words.
    private static func export(_ cluster: PatientClient, _ context: CommandContext, replacing path: String? = nil, _ write: Write) throws(ExitError)
        -> String
    {
        let prefix = context.arguments.first.map(ByteText.bytes) ?? []
        let range = RawKeyRange.prefix(prefix)
        var revision = context.int("rev")
        do throws(ClientError) {
            let newest = try cluster.revision(reading: range.key)
            if revision == 0 { revision = newest }
        } catch { throw explain(error, revision, context) }
        let pages = KeyPages(cluster, range, at: revision)
        let showsProgress = !context.printsData || !StandardStreams.isTerminal(1)
        var (bar, count) = (ProgressBar("Exporting"), 0)
        defer { if showsProgress { bar.finish(count, of: pages.total) } }
        var neighbours = Neighbours(of: prefix)
        var text = ExportText()
        text.begin(prefix: prefix, revision: revision)
        while true {
            let pair: Mvccpb.KeyValue?
            do throws(ClientError) { pair = try pages.next() } catch { throw explain(error, revision, context) }
            guard let pair else { break }
            text.add(pair.key, pair.value, lease: pair.lease)
            neighbours.consider(pair.key)
            count += 1
            guard text.count > 1 << 16 else { continue }
            try write(text.take())
            if showsProgress { bar.update(count, of: pages.total) }
        }
        if count == 0 { try explainNothing(under: prefix, at: revision, cluster, replacing: path) }
        text.end()
        try write(text.take())
        if let neighbour = neighbours.example {
            bar.interrupt()
            Terminal.warn(neighbours.text(neighbour))
        }
        return "\(KeyText.count(count)) at revision \(revision)"
    }

    /// An empty export is valid, but it must not take the place of what may be the last copy of the keys.
    private static func explainNothing(under prefix: [UInt8], at revision: Int64, _ cluster: PatientClient, replacing path: String?) throws(ExitError)
    {
        var miss = NearMiss(prefix)
        if !prefix.isEmpty { miss.search(cluster.client, at: revision) }
        let isFileName = miss.meant == nil && prefix.reversed().starts(with: ".json".utf8.reversed())
        let text =
            "no key is under \(GoText.quote(prefix)) at revision \(revision)"
            + (isFileName ? "; a file is named with --output" : miss.advice(forPrefix: prefix))
        guard let path, Files.stamp(path)?.bytes ?? 0 > 0 else { return Terminal.warn(text) }
        let count: Int? = (try? ExportFile.read(path, path))?.entries.count
        guard count != 0 else { return Terminal.warn(text) }
        let content: String = count.map(KeyText.count) ?? "other content"
        throw ExitError(ExitError.Status.error, "\(path) has \(content) and was not overwritten, because \(text)")
    }

    private static func explain(_ error: ClientError, _ revision: Int64, _ context: CommandContext) -> ExitError {
        let advice =
            switch error.known {
            case .compacted where context.int("rev") == 0: "Revision \(revision) was compacted during the export; run it again."
            case .compacted:
                "Revision \(revision) is no longer in the cluster; specify a later revision, or look at a snapshot with `etcdutl inspect`."
            case .futureRev: "The cluster has not reached revision \(revision); without --rev the newest is exported."
            default: "The export is not complete."
            }
        return PatientClient.explain(error, then: advice)
    }

    private static func failure(_ failure: OutputFailure) -> ExitError { ExitError(ExitError.Status.error, failure.description) }

    private static func checked(_ body: () throws(FileError) -> Void) throws(ExitError) {
        do throws(FileError) { try body() } catch { throw failure(.file(error)) }
    }
}
