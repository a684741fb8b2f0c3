import EtcdBase
import EtcdHTTP
import EtcdPlatform
import EtcdWire

/// Reads all keys of a range as of one revision, page by page.
///
/// Decides the size of the pages, and begins again if that revision is compacted meanwhile. Loop's thread.
package final class RangeLoad {
    package typealias Outcome = Result<(keys: [Mvccpb.KeyValue], revision: Int64), ClientError>

    /// Pages grow while they are smaller than this.
    private static let pageBytes = 2 << 20

    private let channel: Channel
    private let range: KeyRange
    private let done: (Outcome) -> Void
    private var call: UnaryCall?
    private var options = GetOptions()
    private var keys: [Mvccpb.KeyValue] = []

    /// `done` is called once after `start`, unless the load is cancelled.
    package init(_ channel: Channel, _ range: KeyRange, _ done: @escaping (Outcome) -> Void) {
        self.channel = channel
        self.range = range
        self.done = done
        options.limit = 512
    }

    package func start() {
        let rest = keys.last.map { KeyRange(key: $0.key + [0], end: range.end) } ?? range
        call = channel.unary(.range, options.request(rest).encoded(), deadline: Clock.now + .seconds(10)) { [self] outcome in
            do throws(ClientError) { take(try .init(answer: outcome), bytes: (try? outcome.get().count) ?? 0) } catch {
                guard error.isCompacted else { return done(.failure(error)) }
                (keys, options.revision) = ([], 0)
                // Fewer pages may be done before the next compaction.
                options.limit = saturatingSum(options.limit, options.limit)
                start()
            }
        }
    }

    var hasKeys: Bool { !keys.isEmpty }

    package func cancel() { call?.cancel() }

    private func take(_ page: Etcdserverpb.RangeResponse, bytes: Int) {
        if options.revision == 0 { options.revision = page.header?.revision ?? 0 }
        keys += page.kvs
        guard page.more else { return done(.success((keys, options.revision))) }
        if bytes < RangeLoad.pageBytes { options.limit *= 4 }
        start()
    }
}
