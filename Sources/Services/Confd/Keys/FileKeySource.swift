import Glibc
import EtcdBase
import EtcdPlatform

/// The backend `file`: keys from YAML and JSON files, of which a later one overrides an earlier one. Loop's thread.
///
/// It watches by looking at the files' times. Unlike inotify, that sees a Kubernetes volume switch its link, and a change on a network file system.
final class FileKeySource: KeySource {
    private typealias Stamps = [String: Files.Stamp]

    private static let pollInterval = Interval.milliseconds(200)
    private static let fileBytesMax = 64 << 20

    private let roots: [String]
    private let filter: String
    private let alarm: LoopAlarm
    private var paths: Set<KeysPath> = []
    private var listener: KeysListener?
    /// It counts the changes that were reported.
    private var revision: Int64 = 0
    /// A pipe can be read only once.
    private var piped: [String: [UInt8]] = [:]

    init(_ loop: EventLoop, _ settings: BackendSettings) { (roots, filter, alarm) = (settings.files, settings.filter, LoopAlarm(loop)) }

    /// As in confd, a path selects the keys that begin with it: `/db` has `/db/host` and `/dbus`.
    func read(_ paths: [KeysPath], _ done: @escaping Done) {
        var values: [[UInt8]: [UInt8]] = [:]
        do throws(ConfdError) {
            for file in try roots.map(files(at:)).joined() { try YAMLKeys.add(try contents(of: file), named: file, to: &values) }
        } catch { return done(.failure(error)) }
        done(.success(KeysReading(values.filter { key, _ in paths.contains { key.starts(with: $0.bytes) } }, revision: revision)))
    }

    func use(_ paths: Set<KeysPath>, listener: KeysListener?) {
        let wasWatching = self.listener != nil
        (self.paths, self.listener) = (paths, listener)
        guard listener != nil else { return close() }
        if !wasWatching { watch(stamps, hasChanged: false) }
    }

    func close() { alarm.cancel() }

    /// Reports a change when the files have come to rest, so that one which is being written is not taken for empty.
    private func watch(_ last: Stamps, hasChanged: Bool, waits: Int = 0) {
        alarm.set(Clock.now + Self.pollInterval) { [self] in
            let present = stamps
            // Files that never rest are read once in a second.
            guard present == last || waits == 4 else { return watch(present, hasChanged: true, waits: waits + 1) }
            if hasChanged {
                revision += 1
                for path in paths { listener?.changed(path) }
            }
            watch(present, hasChanged: present != last)
        }
    }

    private var stamps: Stamps {
        var stamps = Stamps()
        for root in roots { for file in (try? files(at: root)) ?? [] where piped[file] == nil { stamps[file] = Files.stamp(file) } }
        return stamps
    }

    private func files(at root: String) throws(ConfdError) -> [String] {
        do throws(FileError) {
            guard try Files.kind(root) == .directory else { return [root] }
            return try FolderTree.files(below: root) { unsafe fnmatch(filter, $0, 0) == 0 }
        } catch { throw ConfdError(error) }
    }

    private func contents(of file: String) throws(ConfdError) -> [UInt8] {
        if let known = piped[file] { return known }
        do throws(FileError) {
            let bytes = try Files.read(file, bytesMax: Self.fileBytesMax).array
            if try Files.kind(file) == .other { piped[file] = bytes }
            return bytes
        } catch {
            throw ConfdError(error.code == EFBIG ? "\(file) is larger than \(Self.fileBytesMax >> 20) MiB; split it" : "--file: \(error)")
        }
    }
}
