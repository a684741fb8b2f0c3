/// Decides how many unary calls of one connection are served at a time.
///
/// A client may send thousands of calls at once whose answers take a megabyte each. If all were served together, they would fill the
/// memory before the client could read the first, and the calls of all other clients would wait behind them. So the answers in the
/// making are estimated by the size of the last ones. Calls beyond the bound wait here, and count as not yet received.
struct CallPacing {
    /// Given to the service and not answered yet.
    private(set) var served = 0
    /// Running average of the answers' sizes. The start is a guess that lets 64 calls be served together.
    private var answerBytes = 256 << 10
    /// Calls that wait, oldest first from `next` on. Those that have ended meanwhile are still in it.
    private var waiting: [StreamHandle] = []
    private var next = 0

    var isEmpty: Bool { waiting.isEmpty }
    var count: Int { waiting.count - next }
    var first: StreamHandle? { next < waiting.count ? waiting[next] : nil }

    /// One more call may be served.
    @inline(__always)
    func hasRoom(queuedBytes: Int, _ limits: HTTPLimits) -> Bool {
        queuedBytes <= limits.connectionOutputBytesMax && (served == 0 || served &* answerBytes < limits.connectionServedBytesMax)
    }

    @inline(__always)
    mutating func begin() { served += 1 }

    /// A call is over; `bytes` is the size of its answer, nil without one.
    @inline(__always)
    mutating func end(answer bytes: Int?) {
        served -= 1
        assert(served >= 0)
        if let bytes { answerBytes += (bytes - answerBytes) >> 3 }
    }

    mutating func add(_ call: StreamHandle) { waiting.append(call) }

    mutating func takeNext() -> StreamHandle? {
        guard next < waiting.count else { return nil }
        defer {
            next += 1
            if next == waiting.count {
                waiting.removeAll(keepingCapacity: waiting.capacity <= 256)
                next = 0
            }
        }
        return waiting[next]
    }
}
