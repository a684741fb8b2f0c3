import ConfdTemplates
import EtcdClientCore
import EtcdNetwork
import EtcdSystem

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
        case .etcdv3: try V3KeySource(loop, self, logger)
        case .etcdv2, .metad: try HTTPKeySource(loop, self)
        case .etcd: EitherKeySource(v2: try HTTPKeySource(loop, self), v3: try V3KeySource(loop, self, logger), prefersV2: followsOriginal, logger)
        case .env: EnvironmentKeySource()
        case .file: FileKeySource(loop, self, logger)
        }
    }

    func dialer(application: String?) throws(ConfdError) -> Dialer {
        do throws(ClientError) { return try security.makeDialer(application: application) } catch { throw ConfdError(error) }
    }
}
