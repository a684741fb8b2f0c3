import EtcdBase
import EtcdSystem
import EtcdWire

/// Reads all keys of a range as of one revision, page by page.
///
/// Decides the size of the pages, and begins again if that revision is compacted meanwhile, or the cluster may have been restored. Loop's thread.
package final class RangeLoad {
    package typealias Outcome = Result<(keys: [Mvccpb.KeyValue], revision: Int64), ClientError>

    /// Pages grow while they are smaller than this.
    private static let pageBytes = 2 << 20

    private let channel: Channel
    private let range: RawKeyRange
    /// How long a page may be without progress.
    var silenceMax: Interval = .seconds(10)
    private let done: (Outcome) -> Void
    private var call: UnaryCall?
    private var pages: RangePages
    private var keys: [Mvccpb.KeyValue] = []

    /// `done` is called once after `start`, unless the load is cancelled. If the cluster does not have `revision`, the newest is read.
    package init(_ channel: Channel, _ range: RawKeyRange, at revision: Int64 = 0, _ done: @escaping (Outcome) -> Void) {
        self.channel = channel
        self.range = range
        self.done = done
        pages = RangePages(.with { ($0.key, $0.rangeEnd, $0.limit, $0.revision) = (range.key, range.end, 512, revision) })
    }

    package func start() {
        let sentAt: Instant = Clock.now
        call = channel.unary(.range, pages.request.encoded(), deadline: .distantFuture, silenceMax: silenceMax) { [self] outcome in
            // A member that has started since the last page may have another history.
            if case .success = outcome, hasKeys, (call?.connectedAt ?? sentAt) > sentAt { return startAgain() }
            do throws(ClientError) { take(try .init(answer: outcome), bytes: (try? outcome.get().count) ?? 0) } catch {
                guard error.isCompacted || error.known == .futureRev else { return done(.failure(error)) }
                // Fewer pages may be done before the next compaction.
                pages.request.limit = saturatingSum(pages.request.limit, pages.request.limit)
                startAgain()
            }
        }
        call?.askAnotherMember(after: .seconds(1))
    }

    private func startAgain() {
        (keys, pages.request.revision) = ([], 0)
        pages.move(to: range)
        start()
    }

    private var hasKeys: Bool { !keys.isEmpty }

    /// A page has arrived or is arriving.
    var hasBegun: Bool { hasKeys || call?.hasAnswerBegun == true }

    package func cancel() { call?.cancel() }

    private func take(_ page: Etcdserverpb.RangeResponse, bytes: Int) {
        pages.advance(past: page)
        keys += page.kvs
        guard pages.hasMore else { return done(.success((keys, pages.request.revision))) }
        if bytes < RangeLoad.pageBytes { pages.request.limit *= 4 }
        start()
    }
}
