import EtcdBase

/// A rule that a run has broken.
package struct Violation: Error, Sendable, Equatable, CustomStringConvertible {
    package enum Rule: String, Sendable, CaseIterable {
        /// An answer that no order of the operations explains.
        case linearizability
        /// An acknowledged write is missing, or was applied twice.
        case durability
        /// Two members have different committed entries at one index, or an index is skipped.
        case logMatching
        case leaderPerTerm
        case votePerTerm
        case watch
        /// An answer to which its user had no right, a refusal without a reason, or a member with other users than the others.
        case permission
        case lease
        /// Members have different hashes of the same revision.
        case hash
        /// A member's rows, leases, alarms or members differ from what the log produces.
        case state
        case liveness
        /// A member stops or does not start, and no injected fault explains it.
        case refusal
        /// A member serves after it has heard of another site's takeover, or a revision stands for two writes.
        case takeover
    }

    package var rule: Rule
    package var text: String
    package var at: Instant

    package init(_ rule: Rule, _ text: String, at: Instant) {
        self.rule = rule
        self.text = text
        self.at = at
    }

    package var description: String { "\(rule.rawValue) at \(at.inSeconds): \(text)" }
}

extension Instant {
    /// Seconds since the run began, for reports.
    package var inSeconds: String {
        let milliseconds = nanoseconds / 1_000_000
        let fraction = String(milliseconds % 1000)
        return "\(milliseconds / 1000).\(String(repeating: "0", count: 3 - fraction.count))\(fraction) s"
    }
}

/// Bytes for reports: printable characters as they are, others in hexadecimal.
package func readable(_ bytes: [UInt8]) -> String {
    bytes.map { (0x21...0x7E).contains($0) ? String(UnicodeScalar($0)) : "\\" + String($0, radix: 16) }.joined()
}
