import EtcdBase
import EtcdSystem
import TestSupport
import Testing

/// What `make fuzz` searches for is looked for here with a few thousand inputs, without its guidance. `SEED=n` in the environment chooses others.
@Suite struct FuzzTests {
    /// For each target.
    private static let rounds = environment("MUTATIONS").flatMap { Int($0) } ?? Repetitions.count(400, few: 50)

    private static func folder() -> String { String(#filePath.prefix(upTo: #filePath.lastIndex(of: "/")!)) }

    /// The inputs that have once broken a rule, and files of official etcds.
    private static func corpus(_ target: FuzzTarget) throws -> [[UInt8]] {
        let folder = "\(folder())/Corpus/\(target.name)"
        guard try Files.kind(folder) != nil else { return [] }
        return try Files.list(folder).map { try Files.read("\(folder)/\($0)").array }
    }

    private func report(_ finding: Finding, _ target: FuzzTarget, _ input: [UInt8]) {
        let digits = input.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
        Issue.record("\(target.name): \(finding); the input is \(digits)")
    }

    /// If the process ends in this test, the file `.build/fuzz-NAME.input` has the bytes that ended it.
    @Test(arguments: FuzzTarget.all) func `no bytes from outside break a rule`(_ target: FuzzTarget) throws {
        let corpus = try target.seeds() + Self.corpus(target)
        let last = try FileDescriptor("\(Self.folder())/../../.build/fuzz-\(target.name).input", [.write, .create, .truncate])
        var mutation = Mutation(seed: environment("SEED").flatMap { UInt64($0) } ?? 1, words: target.words)
        for round in 0..<corpus.count + Self.rounds {
            let input = round < corpus.count ? corpus[round] : mutation.next(corpus)
            try last.truncate(to: input.count)
            try last.write(input.rawSpan, at: 0)
            do throws(Finding) { try target.check(input) } catch { return report(error, target, input) }
        }
    }

    @Test(arguments: FuzzTarget.all) func `an input that is longer takes longer only in proportion`(_ target: FuzzTarget) throws {
        for input in Repetitions.of(try target.seeds().prefix(2) + Self.corpus(target).prefix(2)) {
            do throws(Finding) { try target.checkTime(input) } catch { report(error, target, input) }
        }
    }
}

extension FuzzTarget: CustomTestStringConvertible {
    var testDescription: String { name }
}
