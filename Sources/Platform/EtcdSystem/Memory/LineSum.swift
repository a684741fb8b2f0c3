/// The sum of the numbers in the lines that begin with a name. The text may arrive in pieces of any size.
package struct LineSum {
    package private(set) var total: Int = 0
    private let name: [UInt8]
    /// How many bytes of the current line match the name. Nil if the line has another name.
    private var matchedBytes: Int? = 0
    private var number: Int = 0

    package init(of name: String) { self.name = Array(name.utf8) }

    package mutating func add(_ text: ArraySlice<UInt8>) {
        for byte in text {
            if byte == UInt8(ascii: "\n") {
                (total, number, matchedBytes) = (total &+ number, 0, 0)
            } else if let matched = matchedBytes, matched < name.count {
                matchedBytes = byte == name[matched] ? matched + 1 : nil
            } else if matchedBytes != nil, case let digit = byte &- UInt8(ascii: "0"), digit < 10 {
                number = number &* 10 &+ Int(digit)
            }
        }
    }
}
