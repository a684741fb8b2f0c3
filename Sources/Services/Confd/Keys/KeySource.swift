import EtcdBase
import EtcdClientCore
import EtcdPlatform

/// The keys of a resource as they all were at one moment.
struct KeysReading: Sendable {
    struct Entry: Equatable, Sendable {
        let key: [UInt8]
        let value: [UInt8]
        /// When it was last written; 0 if the backend does not say.
        var revision: Int64 = 0
    }

    var entries: [Entry] = []
    var revision: Int64 = 0
    /// Paths that the v2 API does not have. Unlike an empty directory that is an error, as in confd 0.16.
    var absent: [KeysPath] = []
    /// It comes from a metad that has not heard from its cluster for some seconds.
    var isStale = false
    /// How the backend writes a path in its keys.
    var spelling: @Sendable (KeysPath) -> KeysPath = { $0 }

    func checkPresence(of required: [KeysPath]) throws(ConfdError) {
        if let path = absent.first { throw ConfdError("the v2 API has no key or directory \(path); create it, or remove it from keys") }
        if let path = required.map(spelling).first(where: { path in !entries.contains { path.contains($0.key) } }) {
            throw ConfdError("\(path) has no keys, and require_keys keeps the file as it is")
        }
    }
}

extension KeysReading {
    init(_ values: [[UInt8]: [UInt8]], revision: Int64 = 0) {
        let sorted = values.sorted { $0.key.lexicographicallyPrecedes($1.key) }
        self.init(entries: sorted.map { Entry(key: $0.key, value: $0.value, revision: revision) }, revision: revision)
    }
}

/// A backend. Watches only say when to read again, so a file never depends on an event having arrived. Loop's thread.
protocol KeySource: AnyObject {
    typealias Done = (Result<KeysReading, ConfdError>) -> Void

    /// `done` is called once, perhaps before this returns.
    func read(_ paths: [KeysPath], _ done: @escaping Done)
    /// Names the paths of all its resources, and watches them if there is a `listener`. That hears of each path once its watch has begun.
    func use(_ paths: Set<KeysPath>, listener: KeysListener?)
    /// Requires that no read is under way.
    func close()
}

struct KeysListener {
    /// Keys of this path may have changed.
    let changed: (KeysPath) -> Void
    /// A watch has failed and is tried again; with nil, it works.
    let health: (ConfdError?) -> Void
}

extension BackendSettings {
    /// Requires that the nodes of a `serviceRecord` have been looked up.
    func makeSource(_ loop: EventLoop, _ logger: Logger) throws(ConfdError) -> any KeySource {
        switch kind {
        case .etcdv3: try V3KeySource(loop, self)
        case .etcdv2, .metad: try HTTPKeySource(loop, self)
        case .etcd: EitherKeySource(v2: try HTTPKeySource(loop, self), v3: try V3KeySource(loop, self), prefersV2: followsOriginal, logger)
        case .env: EnvironmentKeySource()
        case .file: FileKeySource(loop, self, logger)
        }
    }

    func dialer(application: String?) throws(ConfdError) -> Dialer {
        do throws(ClientError) { return try security.makeDialer(application: application) } catch { throw ConfdError(error) }
    }
}
