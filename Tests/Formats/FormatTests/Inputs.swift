import EtcdBase
import Glibc

func bytes(_ text: String) -> [UInt8] { Array(text.utf8) }

func utf16(_ text: String, isLittleEndian: Bool) -> [UInt8] {
    ("\u{FEFF}" + text).utf16.map { isLittleEndian ? $0.byteSwapped : $0 }.flatMap { [UInt8($0 >> 8), UInt8($0 & 0xFF)] }
}

/// Copies of the samples with one to three random changes each. `SEED` chooses others.
func damagedCopies(of samples: [[UInt8]], count: Int) -> [[UInt8]] {
    var random = RandomSource(seed: unsafe getenv("SEED").flatMap { unsafe UInt64(String(cString: $0)) } ?? 1)
    func below(_ limit: Int) -> Int { Int.random(in: 0..<limit, using: &random) }
    return (0..<count).map { _ in
        var copy = samples[below(samples.count)]
        for _ in 0...below(3) {
            let (place, other) = (below(copy.count + 1), samples[below(samples.count)])
            let piece = Array(other.dropFirst(below(other.count + 1)).prefix(below(6)))
            let (removed, added) = [(1, [UInt8(below(256))]), (1, [0]), (1, [255]), (below(4), piece), (0, piece), (copy.count, [])][below(6)]
            copy.replaceSubrange(place..<min(place + removed, copy.count), with: added)
        }
        return copy
    }
}
