/// Keys that consist of one byte and a big-endian number of four bytes. A million of them need no object each.
package struct NumberedKeys: Sendable {
    let prefix: UInt8
    /// Ascending. A number may be repeated.
    let numbers: [UInt32]

    static let keyBytes: Int = 5

    package init(_ prefix: UInt8, _ numbers: [UInt32]) { (self.prefix, self.numbers) = (prefix, numbers.sorted()) }

    package static func key(_ prefix: UInt8, _ number: UInt32) -> [UInt8] {
        [prefix, UInt8(number >> 24), UInt8(number >> 16 & 0xFF), UInt8(number >> 8 & 0xFF), UInt8(number & 0xFF)]
    }

    func contains(_ key: [UInt8]) -> Bool {
        guard key.count == Self.keyBytes, key[0] == prefix else { return false }
        let number: UInt32 = key.dropFirst().reduce(0) { $0 << 8 | UInt32($1) }
        var (low, high): (Int, Int) = (0, numbers.count)
        while low < high {
            let middle: Int = (low + high) / 2
            if numbers[middle] < number { low = middle + 1 } else { high = middle }
        }
        return low < numbers.count && numbers[low] == number
    }
}
