import Testing

@testable import EtcdctlCommands

@Suite struct QuotaLimitTextTests {
    @Test func sizesHaveDecimalAndBinaryUnits() {
        let sizes: [String: Int64] = [
            "0": 0, "4096": 4096, "7B": 7, "10MB": 10_000_000, "10 mb": 10_000_000, "2k": 2000, "1GiB": 1 << 30, "512Mi": 512 << 20,
            "1.5KiB": 1536, "0.1KiB": 102, "9223372036854775807": .max,
        ]
        for (text, size) in sizes { #expect(QuotaLimitText.size(text) == size, "\(text)") }
    }

    @Test(arguments: ["", "MB", "-1", "1.000", "1,5GB", "1.GB", ".5GB", "1.2.3GB", "1iB", "1MBs", "1e6", "8192PiB", "99999999999999999999PiB"])
    func whatIsAmbiguousOrTooLargeIsNoSize(text: String) { #expect(QuotaLimitText.size(text) == nil) }

    @Test func aCountIsDigitsAlone() {
        #expect(["010", "", "-1", "+1", "1k", "9223372036854775808"].map(QuotaLimitText.count) == [10, nil, nil, nil, nil, nil])
    }
}
