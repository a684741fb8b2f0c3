import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdSystem
import EtcdWire
import Exports
import KeyTools

/// The way back after a takeover. Decides whose writes are saved, and that no member rejoins before the file is durable.
struct SiteRejoin {
    private typealias Found = SiteClient.Found

    private let client: SiteClient
    private let output: String

    static var command: Command {
        Command(
            "rejoin --output <filename>", "Make the fenced members standbys, before a failback",
            text: """
                First saves the keys that only the old site has written, as a file for `etcdctl import`. Then each fenced member moves
                its data to a folder in its data directory, restarts, and receives the cluster's data as a learner. Nothing is deleted.
                """,
            examples: "etcdctl site rejoin --output lost-writes.json",
            flags: [.string("output", "o", "file for the writes that only the old site has")]
        ) { invocation throws(ExitError) in
            let output: String = invocation.text("output")
            guard !output.isEmpty, output != "-" else {
                throw .arguments("site rejoin needs --output FILE, for the writes that only the old site has")
            }
            try SiteRejoin(client: try SiteClient(CommandContext(invocation)), output: output).run()
        }
    }

    private func run() throws(ExitError) {
        try waitForContact()
        // The one with the newest log goes last, so that a repeated command saves the same writes.
        let all: [Found] = client.found.values.filter(\.state.shutOut).ordered { Self.position($0) < Self.position($1) }
        let source: Found? = all.last { !$0.state.lacksData }
        let group: [Found] = all.filter { $0.state.lacksData || Self.history($0) == source.map(Self.history) }
        for member in group { _ = try ask(.siteRejoin, .with { $0.dryRun = true }, of: member) }
        if let source { try save(from: source) }
        var (rejoined, failures): ([UInt64], [String]) = ([], [])
        for member in group {
            do throws(ExitError) {
                _ = try ask(.siteRejoin, Sitepb.SiteRequest(), of: member)
                rejoined.append(member.state.id)
            } catch { failures.append(error.message) }
        }
        try waitForData(rejoined + client.found.values.filter { $0.state.lacksData && !$0.state.shutOut && !$0.state.fenced }.map(\.state.id))
        if group.isEmpty { client.print("No member that answers is shut out.\n") }
        if !rejoined.isEmpty {
            client.print("Rejoined: \(client.labels(rejoined)). Each keeps its earlier data in a folder shut-out-* of its data directory.\n")
        }
        for id in client.found.values.filter(\.state.fenced).map(\.state.id).ordered() {
            failures.append(
                "\(client.labels([id])) has another history, and cannot rejoin. Replace it: see docs/reference/histories.md, \"A member is fenced\"")
        }
        guard failures.isEmpty else { throw SiteClient.failure(failures.joined(separator: "; ")) }
        let rest: [UInt64] = all.map(\.state.id).filter { !rejoined.contains($0) }
        guard rest.isEmpty else {
            throw SiteClient.failure("other writes are on \(client.labels(rest)); run the command again with another --output")
        }
        try checkAllHaveAnswered()
    }

    private func checkAllHaveAnswered() throws(ExitError) {
        let former: [UInt64] = client.found.values.flatMap { $0.state.takeovers.last?.shutOut ?? [] }
        let silent: [UInt64] = client.members.map(\.id).filter { client.found[$0] == nil && former.contains($0) }
        guard silent.isEmpty else {
            guard client.refusals.isEmpty else { throw refusedLogin }
            throw SiteClient.failure(
                "no answer from \(client.labels(silent)), which may have later writes. When it is running, repeat the command "
                    + "with another --output. If it is permanently lost, remove it with etcdctl member remove")
        }
        try StandardStreams.checkOutput()
    }

    private var refusedLogin: ExitError {
        SiteClient.failure(
            client.refusals.joined(separator: "; ") + ". Each site has its own users until it has rejoined; repeat the command with their login")
    }

    private static func position(_ member: Found) -> (UInt64, UInt64, UInt64) { (member.state.lastTerm, member.state.lastIndex, member.state.id) }

    /// Members that have taken over by themselves have other writes than those that have not.
    private static func history(_ member: Found) -> UInt64 { Sitepb.Takeover.leap(from: member.state.lastTerm) }

    /// The sites may have met only moments ago.
    private func waitForContact() throws(ExitError) {
        let deadline: Instant = Clock.now + client.patience
        while true {
            try client.poll()
            let states: [Sitepb.MemberState] = client.found.values.map(\.state)
            func latest(_ state: Sitepb.MemberState) -> Int64 { state.takeovers.last(where: \.confirmed)?.revision ?? 0 }
            let last: Int64 = states.map(latest).max() ?? 0
            let unaware: [UInt64] = states.filter { !$0.shutOut && !$0.lacksData && latest($0) < last }.map(\.id)
            if unaware.isEmpty, last > 0 || states.contains(where: \.shutOut) { return }
            guard Clock.now < deadline, last > 0 || states.count < client.members.count else {
                throw SiteClient.failure(
                    last == 0
                        ? "no member that answers knows of a takeover, so none has to rejoin. If there was one, check the link between the sites"
                        : "no news of the takeover has reached \(client.labels(unaware)). Check the peer ports "
                            + "between the sites. A site that was bootstrapped again never gets it: see "
                            + "docs/reference/sites.md, \"The old site is fenced\". Nothing was changed"
                )
            }
            client.pause(.milliseconds(200))
        }
    }

    private func ask(_ method: GRPCMethod, _ request: Sitepb.SiteRequest, of member: Found) throws(ExitError) -> Sitepb.SiteResponse {
        let deadline: Instant = Clock.now + client.patience
        while true {
            do throws(ClientError) { return try client.call(method, request, at: member.endpoint) } catch {
                guard SiteClient.mayPass(error), Clock.now < deadline else {
                    throw SiteClient.failure(
                        "\(client.labels([member.state.id])): \(SiteClient.text(error))"
                            + (SiteClient.mayPass(error) ? ". The same command does the rest" : ""))
                }
            }
            client.pause()
        }
    }

    /// For as long as the members are in touch with a leader.
    private func waitForData(_ ids: [UInt64]) throws(ExitError) {
        var deadline: Instant = Clock.now + client.patience
        var waiting: [UInt64] = ids
        while !waiting.isEmpty {
            guard Clock.now < deadline else {
                guard client.refusals.isEmpty else { throw refusedLogin }
                let silent: [UInt64] = waiting.filter { client.found[$0] == nil }
                guard silent.isEmpty else {
                    throw SiteClient.failure("no answer from \(client.labels(silent)) since the rejoin began; read the member's log")
                }
                throw SiteClient.failure(
                    "no leader has reached \(client.labels(waiting)) yet. The member continues automatically; its log says what it is waiting for")
            }
            client.pause(.milliseconds(100))
            try? client.poll { waiting.allSatisfy { client.found[$0] != nil } }
            let led: [Sitepb.MemberState] = waiting.compactMap { client.found[$0]?.state }.filter { !$0.shutOut && $0.leader != 0 }
            if !led.isEmpty { deadline = Clock.now + client.patience }
            waiting.removeAll { id in led.contains { $0.id == id && !$0.lacksData } }
        }
        if !ids.isEmpty { try client.poll() }
    }

    // MARK: The export

    private func save(from member: Found) throws(ExitError) {
        var pairs: [Mvccpb.KeyValue] = []
        var page: Sitepb.SiteResponse = Sitepb.SiteResponse()
        while !page.done {
            page = try ask(.siteLost, .with { $0.afterRevision = page.revision }, of: member)
            pairs += page.kvs
        }
        pairs.sort { $0.key.lexicographicallyPrecedes($1.key) }
        var text: ExportText = ExportText()
        // Without a prefix, no import takes the file for all keys under one.
        text.begin(prefix: nil, revision: page.revision)
        var deleted: [[UInt8]] = []
        for pair in pairs {
            if pair.version > 0 { text.add(pair.key, pair.value, lease: pair.lease) } else if deleted.last != pair.key { deleted.append(pair.key) }
        }
        text.end()
        try write(text.take(), to: output)
        let (count, shared): (String, Int64) = (KeyText.count(pairs.count { $0.version > 0 }), member.state.sharedRevision)
        client.print("Saved \(count) that \(client.labels([member.state.id])) wrote after revision \(shared) to \(output).\n")
        if !deleted.isEmpty {
            try write(Array(deleted.map { KeyText.word($0) + "\n" }.joined().utf8), to: output + ".deleted")
            client.print("It also deleted \(KeyText.count(deleted.count)), listed in \(output).deleted.\n")
        }
        if deleted.isEmpty, Files.stamp(output + ".deleted") != nil {
            Terminal.warn("\(output).deleted is not of this export, which has no deletions")
        }
        if page.compactRevision > shared {
            Terminal.warn("the old site has compacted to revision \(page.compactRevision), so earlier deletions are not listed")
        }
    }

    /// A file that is there may hold the only export of other writes.
    private func write(_ bytes: [UInt8], to name: String) throws(ExitError) {
        let (path, part): (String, PartFile)
        do throws(OutputFailure) {
            guard case .file(let target) = try OutputPlace(name) else { throw .refused("\(name) is no ordinary file; name one with --output") }
            (path, part) = (target, try PartFile(for: target))
        } catch { throw SiteClient.failure("\(error.description.hasSuffix(".") ? error.description : error.description + ".") Nothing was changed") }
        defer { part.discard() }
        if let size = Files.stamp(path)?.bytes, size > 0, size != bytes.count || (try? Files.read(path, bytesMax: bytes.count + 1)) != Bytes(bytes) {
            throw SiteClient.failure("\(name) exists and has other content; give another --output. Nothing was changed")
        }
        do throws(FileError) {
            let file: DirectWriter = try DirectWriter(part.path)
            try file.append(bytes.rawSpan)
            try file.finish()
            try file.sync()
            try part.publish()
        } catch { throw SiteClient.failure("\(error). Nothing was changed") }
    }
}
