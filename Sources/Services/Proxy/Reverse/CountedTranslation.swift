import EtcdBase
import EtcdHTTP
import EtcdSystem

/// Counts one JSON request in `etcd_proxy_…`, as etcd's `--proxy` does. Leaves the translation to the gateway. Loop's thread.
final class CountedTranslation: CallTranslation {
    /// The metrics of successful requests, which are looked up only once.
    final class Series {
        fileprivate let metrics: ReverseMetrics
        fileprivate let requests: Counter
        fileprivate let successes: Counter
        fileprivate let durations: Histogram

        init(_ metrics: ReverseMetrics) {
            self.metrics = metrics
            requests = metrics.requests("POST")
            successes = metrics.responses("POST", status: 200)
            durations = metrics.durations("POST")
        }
    }

    private let translation: any CallTranslation
    private let series: Series
    /// Nil once the response is counted.
    private var began: Instant? = Clock.now

    init(_ translation: any CallTranslation, _ series: Series) {
        self.translation = translation
        self.series = series
        series.requests.add()
    }

    private func count(status: Int = 200) {
        guard let began = began.take() else { return }
        (status == 200 ? series.successes : series.metrics.responses("POST", status: status)).add()
        series.durations.observe((Clock.now - began).seconds)
    }

    func answer(_ call: TranslatedCall, _ message: Bytes) {
        count()
        translation.answer(call, message)
    }

    func beginAnswer(_ call: TranslatedCall, length: Int, _ part: Bytes) -> Int? {
        count()
        return translation.beginAnswer(call, length: length, part)
    }

    func send(_ call: TranslatedCall, _ message: Bytes, rest: Bytes?) -> Int {
        count()
        return translation.send(call, message, rest: rest)
    }

    func end(_ call: TranslatedCall, _ status: GRPCStatus) {
        let isDropped: Bool = began != nil && status.message.hasPrefix("no member can be reached")
        if isDropped {
            series.metrics.lost("POST", .noMember)
        } else {
            count(status: status.isOK ? 200 : translation.failure(status).status)
        }
        translation.end(call, status)
    }

    var path: Bytes { translation.path }
    func failure(_ status: GRPCStatus) -> PlainAnswer { translation.failure(status) }
    func bodyContinues(_ call: TranslatedCall, _ bytes: RawSpan) { translation.bodyContinues(call, bytes) }
    func bodyEnded(_ call: TranslatedCall) { translation.bodyEnded(call) }
    func takesRoom(of call: TranslatedCall) -> Bool { translation.takesRoom(of: call) }
    func closed(_ call: TranslatedCall) { translation.closed(call) }
    func continueAnswer(_ call: TranslatedCall, _ part: Bytes, isLast: Bool) -> Int? { translation.continueAnswer(call, part, isLast: isLast) }
}
