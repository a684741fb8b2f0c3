import Exploration
import Foundation
import Testing

/// Runs the files in `Scripts`. With `REWRITE_SCRIPTS=1` it writes what happens into them, so that a change of the protocol is a diff.
@Suite struct ScriptTests {
    static let folder: URL = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "Scripts")

    @Test(arguments: try FileManager.default.contentsOfDirectory(atPath: folder.path).sorted())
    func `each step has the messages and statuses that its script expects`(name: String) throws {
        let file: URL = Self.folder.appending(path: name)
        let expected: [String] = try String(contentsOf: file, encoding: .utf8).components(separatedBy: "\n")
        let actual: [String] = try InteractionScript.run(expected)
        #expect(actual.filter { $0.hasPrefix("    VIOLATION") } == [])
        guard actual != expected else { return }
        if ProcessInfo.processInfo.environment["REWRITE_SCRIPTS"] == "1" {
            return try actual.joined(separator: "\n").write(to: file, atomically: true, encoding: .utf8)
        }
        let same: Int = zip(actual, expected).prefix { $0 == $1 }.count
        let (wanted, found): (String, String) = (expected.dropFirst(same).first ?? "", actual.dropFirst(same).first ?? "")
        Issue.record("\(name):\(same + 1) expects\n\(wanted)\nand got\n\(found)\nIf that is intended, run the test with REWRITE_SCRIPTS=1.")
    }

    /// Both sites reach term 121, so index and term no longer identify an entry. Only the entries' checksums do.
    @Test func `a node rejects the entries of another history that has the same term`() throws {
        let steps: String = """
            cluster voters=1 learners=2,3,4; timeout 1; settle; takeover 2 2,3,4; deliver 2 3; \
            tick 1; settle 1 3; timeout 1; propose 1 a; propose 1 b; settle 1 4; drop-all 1; crash 1; \
            settle 2 3; transfer 2 3; settle 2 3; drop-all 4; transfer 3 2; settle 2 3; propose 2 c; settle
            """
        let script: [String] = try InteractionScript.run(steps.components(separatedBy: "; "))
        #expect(!script.contains { $0.contains("VIOLATION") })
        #expect(script.last == "    4: follower term=122 vote=2 leader=2 commit=5 voters=1 learners=2,3,4 applied=a,b")
    }

    @Test(arguments: ["tick", "tick 3", "jump 1", "deliver 1 2", "deliver 1 2 0", "release 1 2", "remove 1 7", "settle x", "takeover 1 1,3"])
    func `a wrong step is reported with its line`(step: String) {
        let mistake: ScriptMistake? = #expect(throws: ScriptMistake.self) { try InteractionScript.run(["cluster voters=1,2", step]) }
        #expect(mistake?.description.hasPrefix("line 2, `\(step)`: ") == true)
    }

    @Test(arguments: ["tick 1", "cluster", "cluster voters=1,3", "cluster voters=1 learners=1", "cluster voters=1 slow-disks=2", "cluster size=3"])
    func `a wrong cluster is refused`(line: String) {
        #expect(throws: ScriptMistake.self) { try InteractionScript.run([line]) }
    }
}
