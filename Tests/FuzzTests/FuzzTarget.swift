import EtcdBase

/// A door for bytes that others hand over, and the rules that hold for any bytes.
///
/// `make fuzz` has libFuzzer search for bytes that break a rule (`LibFuzzer.swift`). The unit tests run the seeds, the inputs that have
/// broken one before (the folder `Corpus`), and random changes of both (`FuzzTests.swift`).
struct FuzzTarget: Sendable {
    let name: String
    /// Inputs as our own encoders write them.
    let seeds: @Sendable () -> [[UInt8]]
    /// Words that have a meaning in such inputs.
    var words: [String] = []
    /// So many bytes at the beginning have a meaning for the whole input.
    var prefixBytes = 0
    /// Throws the rule that the bytes break.
    let check: @Sendable ([UInt8]) throws(Finding) -> Void

    static let all = [
        protobuf, json, grpc, http2, http1, webSocket, peer, raft, wal, bolt, lmdb, yaml, age, ageKeys, zstd, kubernetes, storedKeys, logSurvey,
        export, changes,
    ]
}

/// A broken rule.
struct Finding: Error, CustomStringConvertible {
    let description: String

    init(_ description: String) { self.description = description }
}

func require(_ holds: Bool, _ rule: @autoclosure () -> String) throws(Finding) {
    if !holds { throw Finding(rule()) }
}

extension [UInt8] {
    /// The bytes in some pieces. The places of the cuts depend on nothing but the bytes, so that an input always has the same ones.
    func cut(into count: Int) -> [[UInt8]] {
        guard self.count > 1 else { return isEmpty ? [] : [self] }
        var random = RandomSource(seed: UInt64(CRC32C.checksum(rawSpan)))
        let ends = Set((1..<count).map { _ in Int.random(in: 1..<self.count, using: &random) }).sorted() + [self.count]
        var start = 0
        return ends.map { end in
            defer { start = end }
            return Array(self[start..<end])
        }
    }
}
