import ConfdTemplates
import EtcdBase
import EtcdSystem
import Glibc

/// The backend `file`: keys from YAML and JSON files, of which a later one overrides an earlier one. Loop's thread.
///
/// It watches by looking at the files' times. Unlike inotify, that sees a Kubernetes volume switch its link, and a change on a network file system.
final class FileKeySource: KeySource {
    private typealias Stamps = [String: Files.Stamp]

    private static let pollInterval = Interval.milliseconds(200)
    private static let fileBytesMax = 64 << 20
    /// How the names end that editors, `patch` and package managers leave beside a file.
    private static let leftovers = [
        "~", "#", ".swp", ".swo", ".swx", ".bak", ".orig", ".rej", ".tmp", ".dpkg-old", ".dpkg-new", ".dpkg-dist", ".rpmnew", ".rpmsave", ".DS_Store",
    ]

    private let settings: BackendSettings
    private let logger: Logger
    private let alarm: LoopAlarm
    private let work: BlockingWork
    private var paths: Set<KeysPath> = []
    private var listener: KeysListener?
    /// It counts the changes that were reported.
    private var revision: Int64 = 0
    /// A pipe can be read only once.
    private var piped: [String: [UInt8]] = [:]
    private var readsAwaitingPipe: [(paths: [KeysPath], done: Done)] = []
    /// The files and directories that had contents at the last good read. One that is empty now is being written.
    private var filled: Set<String> = []
    private var warnings: Set<String> = []

    init(_ loop: EventLoop, _ settings: BackendSettings, _ logger: Logger) {
        (self.settings, self.logger, alarm, work) = (settings, logger, LoopAlarm(loop), BlockingWork(loop))
    }

    /// As in confd, a path selects the keys that begin with it: `/db` has `/db/host` and `/dbus`.
    func read(_ paths: [KeysPath], _ done: @escaping Done) {
        if let pipe = settings.files.first(where: { piped[$0] == nil && (try? Files.kind($0)) == .other }) {
            readsAwaitingPipe.append((paths, done))
            if readsAwaitingPipe.count == 1 { drain(pipe) }
            return
        }
        let values: [[UInt8]: [UInt8]]
        do throws(ConfdError) { values = try allValues() } catch { return done(.failure(error)) }
        done(.success(KeysReading(values, beginningWith: paths, revision: revision)))
    }

    /// On another thread, because its writer may never come.
    private func drain(_ pipe: String) {
        work.run { () throws(ConfdError) in
            try FileKeySource.contents(of: pipe)
        } then: { [self] outcome in
            let waiting = readsAwaitingPipe
            (readsAwaitingPipe, piped[pipe]) = ([], try? outcome.get())
            for (paths, done) in waiting { if case .failure(let error) = outcome { done(.failure(error)) } else { read(paths, done) } }
        }
    }

    private func allValues() throws(ConfdError) -> [[UInt8]: [UInt8]] {
        var values: [[UInt8]: [UInt8]] = [:]
        var (filledNow, listed, selected) = (Set<String>(), [String](), [String]())
        for root in settings.files {
            let all = try files(at: root)
            let wanted = all.filter { isWanted($0, at: root) }
            for file in wanted {
                if try add(file, at: root, to: &values) { filledNow.formUnion([file, root]) }
            }
            if let emptied = (wanted + [root]).first(where: { filled.contains($0) && !filledNow.contains($0) }) {
                throw ConfdError("\(emptied) has become empty, perhaps because it is still being written; to define no keys, write {} into a file")
            }
            listed += all
            selected += wanted
        }
        try check(selected, among: listed)
        filled = filledNow
        return values
    }

    /// Returns whether the file has contents.
    private func add(_ file: String, at root: String, to values: inout [[UInt8]: [UInt8]]) throws(ConfdError) -> Bool {
        let text: [UInt8]
        if let known = piped[file] { text = known } else { text = try Self.contents(of: file) }
        if let line = YAMLKeys.lineOfJSONComment(in: text, named: file) {
            try doubt("\(file):\(line): JSON has no comments, and this one would be read as data; remove it")
        }
        do throws(ConfdError) { return try YAMLKeys.add(text, named: file, to: &values) } catch {
            throw file == root ? error : ConfdError("\(error); correct the file, or leave it out with --filter")
        }
    }

    /// An empty directory beside other files is no mistake: it may be meant for overrides.
    private func check(_ selected: [String], among listed: [String]) throws(ConfdError) {
        let isInDirectory = { [settings] (file: String) in !settings.files.contains(file) }
        let isFilteredOut = settings.filter != "*" && listed.contains(where: isInDirectory) && !selected.contains(where: isInDirectory)
        let places = settings.files.filter { !selected.contains($0) }.joined(separator: ", ")
        guard selected.isEmpty || isFilteredOut, !places.isEmpty else { return }
        try doubt("no file in \(places) matches --filter '\(settings.filter)'; check --file and --filter")
    }

    /// confd 0.16 goes on, so under its name this only warns.
    private func doubt(_ text: String) throws(ConfdError) {
        guard settings.followsOriginal else { throw ConfdError(text) }
        if warnings.insert(text).inserted { logger.warn(text) }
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
        for root in settings.files where (try? Files.kind(root)) != .other {
            for file in (try? files(at: root)) ?? [] where isWanted(file, at: root) { stamps[file] = Files.stamp(file) }
        }
        return stamps
    }

    private func files(at root: String) throws(ConfdError) -> [String] {
        do throws(FileError) {
            guard try Files.kind(root) == .directory else { return [root] }
            return try FolderTree.files(below: root, followsOriginal: settings.followsOriginal)
        } catch { throw ConfdError(error) }
    }

    private func isWanted(_ file: String, at root: String) -> Bool {
        let (name, filter) = (FolderTree.name(of: file), settings.filter)
        let matches = unsafe fnmatch(filter, name, 0) == 0
        return file == root || (matches && !Self.leftovers.contains { name.hasSuffix($0) && !filter.hasSuffix($0) })
    }

    private static func contents(of file: String) throws(ConfdError) -> [UInt8] {
        do throws(FileError) { return try Files.read(file, bytesMax: Self.fileBytesMax).array } catch {
            throw ConfdError(error.code == EFBIG ? "\(file) is larger than \(Self.fileBytesMax >> 20) MiB; split it" : "--file: \(error)")
        }
    }
}
