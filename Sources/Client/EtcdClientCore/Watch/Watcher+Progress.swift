import EtcdBase
import EtcdHTTP

extension WatchCall.Watcher {
    /// When the watch's stream last advanced, even by a part of a large event. Nil while the stream has no connection.
    package func progressAt() -> Instant? { call?.progressAt() }
}
