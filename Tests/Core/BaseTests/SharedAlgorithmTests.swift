import EtcdBase
import Testing

/// The functions that stand in for generic ones of the standard library have the same results.
@Suite struct SharedAlgorithmTests {
    private static let texts = [
        "", ",", "a,,b,", ",é,\u{301},👩‍👧", "0", "-0", "+7", "-7", " 7", "7\n", "fF", "0x1", "４", "4294967296", "9223372036854775808",
        "-9223372036854775808", "18446744073709551615", "18446744073709551616",
    ]

    @Test(arguments: [0, 1, 2, 3, 64, 500]) func orderedIsSortedAndStable(count: Int) {
        var random = RandomSource(seed: UInt64(count))
        let pairs = (0..<count).map { (key: random.next() % 10, position: $0) }
        #expect(pairs.ordered { $0.key < $1.key }.map(\.position) == pairs.sorted { $0 < $1 }.map(\.position))
        #expect(Set(pairs.map(\.key)).ordered() == Set(pairs.map(\.key)).sorted())
    }

    @Test(arguments: texts) func textIsSplitAsAnyCollectionIs(text: String) {
        for (limit, omits) in [(Int.max, true), (.max, false), (1, true), (1, false), (0, false)] {
            let expected = Array(text).split(separator: ",", maxSplits: limit, omittingEmptySubsequences: omits).map { String($0) }
            #expect(text.split(separator: ",", maxSplits: limit, omittingEmptySubsequences: omits).map { String($0) } == expected)
        }
    }

    @Test(arguments: texts) func numbersAreParsedAsByTheStandardLibrary(text: String) {
        func standard<Number: FixedWidthInteger>(_ radix: Int) -> Number? { Number(text, radix: radix) }
        #expect(Int(text) == standard(10))
        #expect(Int64(text[...]) == standard(10))
        #expect(UInt64(text, radix: 16) == standard(16))
        #expect(UInt32(text[...], radix: 8) == standard(8))
    }
}
