import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdSystem
import Glibc
import KeyTools
import TextFormats

/// Downloads a snapshot. Decides how long to wait for the member, and leaves the bytes to `SnapshotSink`.
///
/// Exit status 5 (`etcdctl snapshot save`): No snapshot was saved.
enum SnapshotSave {
    static var command: Command {
        Command.v3(
            "save <filename>", "Save the data of one member to a file",
            text: """
                The snapshot contains every write that was acknowledged before the command started, which a quorum must confirm. With
                several endpoints, the most up-to-date healthy member is used. Without a quorum, --consistency=s saves what a member has.

                The file gets its final name once it is complete and verified. Symbolic links are followed. A FIFO, a device or standard
                output (-) is written to directly.

                The download has no overall time limit. It fails if the member is not reached within --command-timeout, stops answering
                pings, or sends nothing for 10 minutes. An explicit --command-timeout replaces the 10 minutes.

                `etcdutl snapshot restore` creates a new cluster from the file.
                """, examples: "etcdctl --endpoints=10.0.0.1:2379 snapshot save backup.db", flags: [consistencyFlag], inherited: ["consistency"]
        ) { context throws(ExitError) in
            guard context.arguments.count == 1 else { throw .arguments("snapshot save expects one argument") }
            try run(context)
        }
    }

    static let consistencyFlag: CommandFlag = .string(
        "consistency", default: "l", "l: a quorum confirms that no write is missing; s: the member's data, which may be old; also ETCDCTL_CONSISTENCY"
    )

    /// The only argument is the file.
    static func run(_ context: CommandContext) throws(ExitError) {
        let name = context.arguments[0]
        let place: OutputPlace
        do throws(OutputFailure) { place = try OutputPlace(name) } catch { throw ExitError(ExitError.Status.interrupted, error.description) }
        context.printsData = place.isStandardOutput
        let client = try context.client()
        let mayBeOld: Bool = try context.isUsageSerializable()
        var revisionMin: Int64 = 0
        if context.endpoints.count > 1 {
            let answers = client.limitingSilence(if: !context.hasOwnTimeout) {
                EndpointPoll.ask(client, isEnough: SnapshotChoice.isHealthy)
            }
            client.channel.setEndpoints([try SnapshotChoice.best(of: answers, mayBeOld: mayBeOld)])
        } else if !mayBeOld {
            revisionMin = try client.limitingSilence(if: !context.hasOwnTimeout) { () throws(ExitError) in try SnapshotChoice.requireCurrent(client) }
        }
        do throws(SnapshotSink.Failure) {
            try client.limitingSilence(if: !context.hasOwnTimeout) { () throws(SnapshotSink.Failure) in
                // A proxy may pass the read to one member, and the download to another that is a moment behind.
                for _ in 0..<attemptsMax { if try save(to: place, revisionMin: revisionMin, client, context) { return } }
                throw SnapshotSink.Failure(
                    "the snapshot of \(context.endpoints[0]) lacks revision \(revisionMin), which was acknowledged before. It came from a lagging "
                        + "member, perhaps through a proxy; give the members themselves as --endpoints")
            }
        } catch {
            throw ExitError(ExitError.Status.interrupted, error.text)
        }
        context.logger.info("saved", ["path": .string(name)])
        if !context.printsData { Terminal.print("Snapshot saved at \(name)\n") }
        if !context.printsData, OutputVersion.current >= .v36 { VersionCommand.printStorageVersion(of: context.endpoints[0], client) }
    }

    /// A member that answers pings may need long for its first byte, but one whose disk hangs never sends it.
    private static let silenceMax = Interval.seconds(600)

    private static let attemptsMax: Int = 3

    /// False if the file was discarded, because it ends before `revisionMin`.
    private static func save(to place: OutputPlace, revisionMin: Int64, _ client: BlockingClient, _ context: CommandContext) throws(SnapshotSink
        .Failure) -> Bool
    {
        switch place {
        // Signals are handled, so that an interrupted command removes the incomplete file. Threads of its writer must not get them.
        case .file: Signals.block()
        // Signals have to end a write that waits for its reader. A reader that has gone is reported.
        case .pipe: signal(SIGPIPE, SIG_IGN)
        }
        let sink = try SnapshotSink(place)
        var signals: Signals?
        defer {
            signals?.cancel()
            sink.part?.discard()
        }
        let logger = context.logger
        if let part = sink.part {
            signals = try? Signals(client.loop) { number in
                part.discard()
                Glibc.exit(128 + number)
            }
            logger.info("created temporary db file", ["path": .string(part.path)])
        }
        let begun = Clock.now
        try download(into: sink, client, context)
        logger.info(
            "fetched snapshot",
            [
                "endpoint": .string(client.channel.configuration.endpoints[0].text), "size": .string(GoText.size(UInt64(sink.size))),
                "took": .string(ago(Clock.now - begun)),
            ])
        return try sink.finish(revisionMin: revisionMin)
    }

    private static func download(into sink: SnapshotSink, _ client: BlockingClient, _ context: CommandContext) throws(SnapshotSink.Failure) {
        let (logger, endpoint) = (context.logger, client.channel.configuration.endpoints[0].text)
        let timeout = context.invocation.duration("command-timeout")
        let silence = context.hasOwnTimeout ? timeout : silenceMax
        var bar = ProgressBar("downloading")
        var hasBegun = false
        var total = 0
        MemoryReturn.keepForReuse()
        do throws(ClientError) {
            try client.snapshot(silenceMax: silence.seconds) { bytes, remaining in
                if !hasBegun {
                    hasBegun = true
                    logger.info("opened snapshot stream; downloading", ["logger": "client"])
                    logger.info("fetching snapshot", ["endpoint": .string(endpoint)])
                    total = bytes.count + Int(clamping: remaining)
                    sink.expect(total)
                }
                sink.append(bytes)
                bar.update(sink.size, of: total) { GoText.size(UInt64($0)) }
                return sink.failure == nil
            }
        } catch {
            bar.interrupt()
            if let failure = sink.failure { throw failure }
            if error.isUnavailable {
                throw SnapshotSink.Failure("\(error); \(endpoint) stopped sending after \(sink.size) bytes: try again, or ask another member")
            }
            guard error.isTimeout else { throw SnapshotSink.Failure(error.description) }
            throw SnapshotSink.Failure(
                error.mayHaveRun
                    ? "\(error): \(endpoint) has sent nothing for \(silence.text), after \(sink.size) bytes; "
                        + "look at its log, ask another member, or give a longer --command-timeout"
                    : "\(error): \(endpoint) was not reached within \(timeout.text) (\(error.message)); "
                        + "check --endpoints and that the member runs, or ask another one")
        }
        bar.finish(sink.size, of: total) { GoText.size(UInt64($0)) }
        logger.info("completed snapshot read; closing", ["logger": "client"])
    }

    /// An elapsed time in the words of go-humanize.
    private static func ago(_ interval: Interval) -> String {
        let seconds = interval.milliseconds / 1000
        switch seconds {
        case 0: return "now"
        case 1: return "1 second ago"
        case 2..<60: return "\(seconds) seconds ago"
        case 60..<120: return "1 minute ago"
        case 120..<3600: return "\(seconds / 60) minutes ago"
        case 3600..<7200: return "1 hour ago"
        default: return "\(seconds / 3600) hours ago"
        }
    }
}
