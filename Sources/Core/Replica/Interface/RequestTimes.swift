import EtcdBase
import EtcdWire
import StateMachine

/// How long requests took, by kind and outcome. Requests are noted one by one, and their time is added for several at once.
package struct RequestTimes: Sendable {
    package enum Kind: Sendable, Equatable {
        /// A request out of the log.
        case applied(Etcdserverpb.InternalRaftRequest.Body)
        case range
        case readOnlyTxn
    }

    package struct Row: Sendable {
        package let kind: Kind
        package let succeeded: Bool
        package fileprivate(set) var times: Distribution
        fileprivate var noted: UInt64 = 0
    }

    /// In the order in which the kinds first came.
    package private(set) var rows: [Row] = []
    private let empty: Distribution
    private var last = 0
    /// Requests whose time is still to be added.
    private(set) var noted: UInt64 = 0

    init(_ empty: Distribution) { self.empty = empty }

    @inline(__always)
    mutating func note(_ kind: Kind, succeeded: Bool) {
        if last >= rows.count || rows[last].succeeded != succeeded || rows[last].kind != kind { find(kind, succeeded) }
        rows[last].noted += 1
        noted += 1
    }

    private mutating func find(_ kind: Kind, _ succeeded: Bool) {
        last = rows.firstIndex { $0.kind == kind && $0.succeeded == succeeded } ?? rows.count
        if last == rows.count { rows.append(Row(kind: kind, succeeded: succeeded, times: empty)) }
    }

    /// Each of the noted requests took this long.
    mutating func add(each time: Interval) {
        guard noted > 0 else { return }
        for place in rows.indices where rows[place].noted > 0 {
            rows[place].times.add(time.seconds, times: rows[place].noted)
            rows[place].noted = 0
        }
        noted = 0
    }

    /// All noted requests together took this long.
    mutating func add(together time: Interval) { add(each: Interval(nanoseconds: time.nanoseconds / Int64(max(1, noted)))) }
}

/// A request that took longer than the operator expects. For the log, which must not get its values and passwords.
package struct SlowRequest: Sendable {
    package var kind: RequestTimes.Kind
    /// The request as it came.
    package var message: Bytes
    package var took: Interval
    /// How many requests that time was for: those about single keys are measured together.
    package var together: UInt64
    /// Nil: it is not known.
    package var answerBytes: Int?
    /// Keys in the answer to a range.
    package var answerKeys: Int?
    /// Why it failed; empty if it did not.
    package var failure = ""
}

/// A call that its client has waited for longer than the operator expects.
package struct SlowCall: Sendable {
    package var ticket: UInt64
    package var method: RequestMethod
    /// The request as it came, as far as it is known.
    package var message: Bytes
    package var took: Interval
    package var answerBytes: Int
}
