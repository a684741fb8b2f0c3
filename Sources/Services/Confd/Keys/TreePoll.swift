import ConfdTemplates
import EtcdBase
import EtcdHTTP
import EtcdSystem

/// Watches a path of the v2 API or of metad: learns the present version, reports a change, and waits for a later version. Loop's thread.
///
/// However a wait ends, the next begins in the same way. So a lost history, a restore or another node needs no rule of its own.
final class TreePoll {
    private unowned let source: HTTPKeySource
    private let path: KeysPath
    private let listener: KeysListener
    private let client: PooledHTTPClient
    private let alarm: LoopAlarm
    private var version: Int64?

    /// So long can a connection that is lost without notice keep a change from being seen.
    private static let waitMax = Interval.seconds(10)

    init(_ source: HTTPKeySource, _ path: KeysPath, _ listener: KeysListener) {
        (self.source, self.path, self.listener) = (source, path, listener)
        client = source.makeClient()
        alarm = LoopAlarm(source.loop)
        begin(at: Clock.now)
    }

    func cancel() {
        alarm.cancel()
        client.close()
    }

    /// Gives up the request that is under way, because another node is to be asked.
    func restart() {
        alarm.set(Clock.now) { [self] in
            client.close()
            begin(at: Clock.now)
        }
    }

    private func begin(at time: Instant, lastBegan: Instant? = nil) {
        alarm.set(time) { [self] in
            source.fetch(path, isWhole: false, by: client) { [self] outcome in
                switch outcome {
                case .success(let reading): found(reading, lastBegan: lastBegan)
                case .failure(let error):
                    listener.health(error)
                    begin(at: Clock.now + Interval.seconds(1).jittered)
                }
            }
        }
    }

    private func found(_ reading: KeysReading, lastBegan: Instant?) {
        let present = reading.revision
        listener.health(nil)
        listener.changed(path)
        // A server that ends each wait at once, with nothing new, is asked once a second.
        let start = present == version ? lastBegan.map { $0 + .seconds(1) } : nil
        version = present
        alarm.set(start ?? Clock.now) { [self] in
            let began = Clock.now
            source.send(source.dialect.wait(path, after: present), by: client, limit: Self.waitMax) { [self] answer in
                // metad lets nobody wait for a path that is forbidden.
                let isRefused = reading.entries.isEmpty && (try? answer.get())?.status == 404
                begin(at: began + .milliseconds(isRefused ? 1000 : 5), lastBegan: began)
            }
        }
    }
}
