import Foundation
import Testing

/// A property that the fingerprint lacks would make the exploration skip states without notice.
@Suite struct FingerprintTests {
    static let leftOut: [(reason: String, names: [String])] = [
        ("never changed by a step", ["configuration", "deferredLearners", "sendsDeferred", "report", "hasFollowerLowOnDisk"]),
        ("a timeout is a step of its own, and no scenario has the ticks for another", ["random", "electionTimeout"]),
        ("read only by the replica", ["leaderMessages", "campaignedByTransfer", "heartbeatTicksLeft"]),
        ("of no effect after a step", ["messages", "readStates", "refusals", "ticked", "softStateTaken", "isStepConfirmed"]),
        ("follows from the rest, or from the writes under way", ["isTakingOver", "hardStateWrite"]),
        ("adds only a checksum, which always matches because no scenario uses a term twice", ["needsChecksum"]),
        ("no scenario fills the window", ["inflight"]),
    ]

    private func source(_ path: String) throws -> String {
        let raft: URL = URL(filePath: #filePath).resolvingSymlinksInPath().appending(path: "../../../../Sources/Core/Raft").standardized
        return try String(contentsOf: raft.appending(path: path), encoding: .utf8)
    }

    @Test(arguments: ["Node/RaftNode.swift", "Membership/Progress.swift"])
    func `each stored property is in the fingerprint, or is left out for a reason`(path: String) throws {
        let described: [String] = try source("Node/RaftNode+Fingerprint.swift").split { !$0.isLetter }.map(String.init)
        let stored: [String] = try source(path).split(separator: "\n").filter { !$0.contains("{") || $0.contains("didSet") }
            .compactMap { $0.prefixMatch(of: #/ {4}(?:[a-z()]+ )*var (\w+)/#).map { String($0.1) } }
        #expect(stored.count > 10)
        #expect(Set(stored).subtracting(described).subtracting(Self.leftOut.flatMap(\.names)) == [])
    }
}
