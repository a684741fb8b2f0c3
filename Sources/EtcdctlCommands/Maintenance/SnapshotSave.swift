import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdPlatform
import Glibc
import Storage

/// Downloads a snapshot to a temporary name, and renames it when it is complete, checked and durable.
enum SnapshotSave {
    static var command: Command {
        Command(
            "save <filename>", "Save the data of one member to a file",
            text: """
                Needs exactly one endpoint. The file gets its name when it is complete and checked.
                `etcdutl snapshot restore` makes a new cluster from it.
                """, examples: "etcdctl --endpoints=10.0.0.1:2379 snapshot save backup.db"
        ) { invocation throws(ExitError) in
            let context = CommandContext(invocation)
            guard context.arguments.count == 1 else { throw .arguments("snapshot save expects one argument") }
            let client = try context.client()
            guard context.endpoints.count == 1 else {
                let names = context.endpoints.map(\.text).joined(separator: " ")
                throw ExitError(
                    ExitError.Status.interrupted, "snapshot must be requested to one selected node, not multiple [\(names)]")
            }
            let path = context.arguments[0]
            do throws(SaveError) { try save(path, client, context) } catch {
                throw ExitError(ExitError.Status.interrupted, error.text)
            }
            Terminal.print("Snapshot saved at \(path)\n")
        }
    }

    private struct SaveError: Error {
        let text: String

        init(text: String) { self.text = text }

        init(writing failure: FileError) {
            let reason = failure.reason.prefix(1).lowercased() + failure.reason.dropFirst()
            text = "could not write snapshot (write \(failure.path): \(reason))"
        }
    }

    /// The incomplete file.
    private final class Part {
        let file: DirectWriter
        var failure: FileError?
        /// The checksum of everything except the last 32 bytes, which are the expected checksum.
        var sum: SHA256? = SHA256()
        var tail: [UInt8] = []

        init(_ path: String) throws(FileError) { file = try DirectWriter(path) }

        var size: Int { file.byteCount }

        func append(_ bytes: [UInt8]) {
            guard failure == nil, !bytes.isEmpty else { return }
            do throws(FileError) { try unsafe file.append(bytes.span.bytes) } catch { failure = error }
            let ready = max(0, tail.count + bytes.count - SHA256.byteCount)
            let earlier = min(ready, tail.count)
            unsafe sum?.update(tail.span.extracting(0..<earlier).bytes)
            unsafe sum?.update(bytes.span.extracting(0..<(ready - earlier)).bytes)
            tail.removeFirst(earlier)
            tail += bytes[(ready - earlier)...]
        }
    }

    private static func save(_ path: String, _ client: EtcdClient, _ context: CommandContext) throws(SaveError) {
        let partPath = path + ".part"
        // Signals are handled, so that an interrupted command removes the incomplete file. Threads that `Part` starts must not get them.
        Signals.block()
        let part: Part
        do throws(FileError) { part = try Part(partPath) } catch {
            throw SaveError(
                text: "could not open \(partPath) (open \(partPath): \(error.reason.lowercased()))" + (error.isDenied ? "." + error.advice : ""))
        }
        let signals = try? Signals(client.loop) { number in
            try? Files.remove(partPath)
            Glibc.exit(128 + number)
        }
        defer { signals?.cancel() }
        let logger = context.logger
        let endpoint = context.endpoints[0].text
        logger.info("created temporary db file", ["path": .string(partPath)])
        let begun = Clock.now
        do throws(SaveError) {
            try download(part, client, logger, endpoint)
            let took = ago(Clock.now - begun)
            logger.info(
                "fetched snapshot",
                ["endpoint": .string(endpoint), "size": .string(GoText.size(UInt64(part.size))), "took": .string(took)])
            try publish(part, partPath, path)
        } catch {
            try? Files.remove(partPath)
            throw error
        }
        logger.info("saved", ["path": .string(path)])
    }

    private static func download(_ part: Part, _ client: EtcdClient, _ logger: Logger, _ endpoint: String) throws(SaveError) {
        var bar = ProgressBar("downloading")
        var hasBegun = false
        var total = 0
        MemoryReturn.keepForReuse()
        do throws(ClientError) {
            try client.snapshot { bytes, remaining in
                if !hasBegun {
                    hasBegun = true
                    logger.info("opened snapshot stream; downloading", ["logger": "client"])
                    logger.info("fetching snapshot", ["endpoint": .string(endpoint)])
                    total = bytes.count + Int(clamping: remaining)
                }
                part.append(bytes)
                bar.update(part.size, of: total) { GoText.size(UInt64($0)) }
                return part.failure == nil
            }
        } catch {
            bar.interrupt()
            throw part.failure.map { SaveError(writing: $0) } ?? SaveError(text: error.description)
        }
        do throws(FileError) { try part.file.finish() } catch {
            bar.interrupt()
            throw SaveError(writing: error)
        }
        bar.finish(part.size, of: total) { GoText.size(UInt64($0)) }
        logger.info("completed snapshot read; closing", ["logger": "client"])
    }

    private static func publish(_ part: Part, _ partPath: String, _ path: String) throws(SaveError) {
        // A database consists of whole sectors, so the checksum after it shows that nothing is missing.
        guard part.size % 512 == SHA256.byteCount else {
            throw SaveError(text: "sha256 checksum not found [bytes: \(part.size)]; the download is not complete, try again")
        }
        guard let sum = part.sum.take()?.finalize(), sum == part.tail else {
            throw SaveError(text: "sha256 checksum of the download is wrong [bytes: \(part.size)]; it was damaged on its way, try again")
        }
        do throws(FileError) {
            try part.file.sync()
            try Files.rename(partPath, to: path)
            try Files.syncDirectory(Files.directory(of: path))
        } catch {
            throw SaveError(text: "could not rename \(partPath) to \(path) (\(error.reason))")
        }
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
