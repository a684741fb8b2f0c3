import EtcdBase
import EtcdSystem
import Storage

/// Takes the bytes of a snapshot as they come, and checks them. A file gets its name, and a pipe the checksum at the end, only if all was right:
/// nothing that is damaged looks complete.
final class SnapshotSink {
    struct Failure: Error {
        let text: String

        init(_ text: String) { self.text = text }

        init(writing failure: FileError) {
            let reason = failure.reason.prefix(1).lowercased() + failure.reason.dropFirst()
            text = "could not write snapshot (write \(failure.path): \(reason))"
        }
    }

    private enum Target {
        case file(PartFile, DirectWriter, String)
        case pipe(OutputPipe)
    }

    private let target: Target
    private(set) var size = 0
    private(set) var failure: Failure?
    /// The checksum of everything except the last 32 bytes, which are the expected checksum.
    private var sum: SHA256? = SHA256()
    private var tail: [UInt8] = []

    init(_ place: OutputPlace) throws(Failure) {
        switch place {
        case .pipe(let pipe): target = .pipe(pipe)
        case .file(let path):
            do throws(OutputFailure) {
                let part = try PartFile(for: path)
                do throws(FileError) { target = .file(part, try DirectWriter(part.path), path) } catch { throw .file(error) }
            } catch {
                guard case .file(let failure) = error else { throw Failure(error.description) }
                let advice = failure.isDenied ? "." + failure.advice : ""
                throw Failure("could not open \(failure.path) (open \(failure.path): \(failure.reason.lowercased()))" + advice)
            }
        }
    }

    /// The incomplete file; nil for a pipe.
    var part: PartFile? { if case .file(let part, _, _) = target { part } else { nil } }

    /// A member on the same disk must not wait for a long download.
    func expect(_ byteCount: Int) { if case .file(_, let writer, _) = target { writer.isSteady = byteCount > SteadySync.worthwhileBytes } }

    func append(_ bytes: [UInt8]) {
        guard failure == nil, !bytes.isEmpty else { return }
        size += bytes.count
        let ready = max(0, tail.count + bytes.count - SHA256.byteCount)
        let earlier = min(ready, tail.count)
        unsafe pass(tail.span.extracting(0..<earlier).bytes)
        unsafe pass(bytes.span.extracting(0..<(ready - earlier)).bytes)
        tail.removeFirst(earlier)
        tail += bytes[(ready - earlier)...]
    }

    private func pass(_ bytes: RawSpan) {
        guard failure == nil else { return }
        sum?.update(bytes)
        do throws(FileError) { try write(bytes) } catch { failure = Failure(writing: error) }
    }

    private func write(_ bytes: RawSpan) throws(FileError) {
        switch target {
        case .file(_, let writer, _): try writer.append(bytes)
        case .pipe(let pipe): try pipe.append(bytes)
        }
    }

    /// To be called once, after the last bytes. Durable on return. False if a file gets no name, because it ends before `revisionMin`.
    func finish(revisionMin: Int64) throws(Failure) -> Bool {
        // A database consists of whole sectors, so the checksum after it shows that nothing is missing.
        guard size % 512 == SHA256.byteCount else {
            throw Failure("sha256 checksum not found [bytes: \(size)]; the download is not complete, try again")
        }
        guard let sum = sum.take()?.finalize(), sum == tail else {
            throw Failure("sha256 checksum of the download is wrong [bytes: \(size)]; it was damaged in transit, try again")
        }
        do throws(FileError) {
            try unsafe write(sum.span.bytes)
            switch target {
            case .pipe(let pipe): try pipe.finish()
            case .file(_, let writer, _):
                try writer.finish()
                try writer.sync()
            }
        } catch { throw Failure(writing: error) }
        guard case .file(let part, _, let path) = target else { return true }
        if let revision = try? Self.revision(of: part.path), revision < revisionMin { return false }
        do throws(FileError) { try part.publish() } catch { throw Failure("could not rename \(part.path) to \(path) (\(error.reason))") }
        return true
    }

    /// A compaction may have removed the last row.
    private static func revision(of path: String) throws(BoltError) -> Int64 {
        let reader: BoltReader = try BoltReader(path)
        var keys: [[UInt8]?] = [try reader.value(.finishedCompactRevision), try reader.value(.scheduledCompactRevision)]
        for bucket in try reader.buckets() where bucket.name == Array(Bucket.key.name.utf8) { keys.append(try reader.lastKey(of: bucket)) }
        return keys.compactMap { $0.flatMap { RevisionKey.decode($0.rawSpan)?.revision.main } }.max() ?? 1
    }
}
