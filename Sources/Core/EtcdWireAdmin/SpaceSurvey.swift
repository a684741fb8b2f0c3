import EtcdBase
import EtcdWireCore

/// Finds out what takes the space of a database: present keys or old versions, and under which prefix. Decides which calls of usagepb.Usage.Children
/// that needs, and what their answers mean. The caller makes the calls: a member for its log, and `doctor` for its findings.
package struct SpaceSurvey: Sendable, Equatable {
    /// Bytes of the present keys and their values.
    package private(set) var liveBytes: Int64 = 0
    /// Bytes of the old versions, which a compaction would remove.
    package private(set) var historyBytes: Int64 = 0
    /// Where the larger of the two lies: the longest prefix or key with more than half of it, or else the largest one of the first level.
    package private(set) var largest: Usagepb.Child?
    /// Nil: the survey is complete.
    package private(set) var next: Usagepb.ChildrenRequest? = SpaceSurvey.request(.bytes, below: [])
    private var callCount = 0

    /// Two for the sums, and one for each further level. Each is a pass over the keys of its prefix.
    private static let callsMax = 5

    package init() {}

    package var isMostlyHistory: Bool { historyBytes > liveBytes }

    /// Takes the answer to `next`.
    package mutating func take(_ response: Usagepb.ChildrenResponse) {
        precondition(next != nil, "the survey is complete")
        callCount += 1
        next = nil
        let child = response.children.first
        switch callCount {
        case 1:
            (liveBytes, largest) = (response.size, child)
            next = Self.request(.history, below: [])
            return
        case 2:
            historyBytes = response.size
            if isMostlyHistory { largest = child }
        default:
            guard let child, isMajority(child) else { return }
            largest = child
        }
        guard let largest, largest.isPrefix, isMajority(largest), callCount < Self.callsMax else { return }
        next = Self.request(isMostlyHistory ? .history : .bytes, below: largest.name)
    }

    private func isMajority(_ child: Usagepb.Child) -> Bool { child.size > max(liveBytes, historyBytes) / 2 }

    private static func request(_ order: Usagepb.ChildrenRequest.Order, below prefix: [UInt8]) -> Usagepb.ChildrenRequest {
        .with { ($0.prefix, $0.order, $0.limit, $0.serializable) = (prefix, order, 1, true) }
    }

    /// `size` and `name` write a number of bytes and a key as the caller's other messages do.
    package func text(size: (Int64) -> String, name: ([UInt8]) -> String) -> String {
        let (history, live) = ("history takes \(size(historyBytes))", "live data takes \(size(liveBytes))")
        let place = largest.map { " (\(size($0.size)) of it \($0.isPrefix ? "under the prefix" : "in the key") \"\(name($0.name))\")" } ?? ""
        return isMostlyHistory ? "\(history)\(place), and \(live)" : "\(live)\(place), and \(history)"
    }
}
