import EtcdBase

/// The values without quotes or brackets: booleans, numbers, dates and times.
extension TOMLScanner {
    private typealias Bytes = ArraySlice<UInt8>

    private static let namedValues: [String: TOMLValue] = [
        "true": .boolean(true), "false": .boolean(false), "inf": .float(.infinity), "+inf": .float(.infinity), "-inf": .float(-.infinity),
        "nan": .float(.nan), "+nan": .float(.nan), "-nan": .float(.nan),
    ]

    mutating func word() throws(TOMLError) -> TOMLValue {
        let start = offset
        guard !takeWord().isEmpty else {
            throw unexpected(
                isAtLineEnd || "#,]}".utf8.contains(text[offset]) ? "a value is missing; write \"\" for an empty string" : Self.notAValue)
        }
        // A space may stand for the T between a date and a time.
        if Self.isDate(text[start..<offset]), Self.numbers(text[offset...].prefix(4), shape: " 00:") != nil {
            advance()
            _ = takeWord()
        }
        let word = text[start..<offset]
        if let value = Self.namedValues[String(decoding: word, as: UTF8.self)] { return value }
        if Self.isDateTime(word) { return .dateTime(String(decoding: word, as: UTF8.self)) }
        if let number = try integer(word) { return number }
        if let number = try float(word) { return number }
        throw error(Self.advice(for: word), at: start)
    }

    private mutating func takeWord() -> Bytes { take { $0 > " " && $0.isASCII && !"#,]}".unicodeScalars.contains($0) } }

    private static let notAValue = "this value is not a valid number, boolean or date; if it is a string, put it in double quotes"

    private static func advice(for word: Bytes) -> String {
        if ["true", "false"].contains(String(decoding: word, as: UTF8.self).lowercased()) { return "write true and false in lower case" }
        guard digits(unsigned(word), radix: 10) != nil else { return notAValue }
        return "a number cannot begin with 0; put a file mode in double quotes, as in mode = \"0640\", and remove the zero from other numbers"
    }

    private func integer(_ word: Bytes) throws(TOMLError) -> TOMLValue? {
        let radix = [("0x", 16), ("0o", 8), ("0b", 2)].first { word.starts(with: $0.0.utf8) }?.1
        guard let digits = radix.map({ Self.digits(word.dropFirst(2), radix: $0) }) ?? Self.wholePart(word) else { return nil }
        guard let value = Int64(digits, radix: radix ?? 10) else {
            throw error("this number does not fit in 64 bits; if it is a string, put it in double quotes", at: word.startIndex)
        }
        return .integer(value)
    }

    private func float(_ word: Bytes) throws(TOMLError) -> TOMLValue? {
        let parts = word.split(maxSplits: 1, omittingEmptySubsequences: false) { $0 | 0x20 == UInt8(ascii: "e") }
        let mantissa = parts[0].split(separator: UInt8(ascii: "."), maxSplits: 1, omittingEmptySubsequences: false)
        let digitRuns = mantissa.dropFirst() + parts.dropFirst().map(Self.unsigned)
        guard Self.wholePart(mantissa[0]) != nil, digitRuns.allSatisfy({ Self.digits($0, radix: 10) != nil }) else { return nil }
        guard let value = Double(String(decoding: word.filter { $0 != UInt8(ascii: "_") }, as: UTF8.self)), value.isFinite else {
            throw error("this number is too large; if it is a string, put it in double quotes", at: word.startIndex)
        }
        return .float(value)
    }

    private static func unsigned(_ word: Bytes) -> Bytes {
        word.first == UInt8(ascii: "+") || word.first == UInt8(ascii: "-") ? word.dropFirst() : word
    }

    /// A decimal integer with its sign and without underscores. Nil if it has a leading zero.
    private static func wholePart(_ word: Bytes) -> String? {
        guard let digits = digits(unsigned(word), radix: 10), digits == "0" || !digits.hasPrefix("0") else { return nil }
        return word.first == UInt8(ascii: "-") ? "-" + digits : digits
    }

    /// The digits without the underscores, each of which must be between two digits.
    private static func digits(_ word: Bytes, radix: Int) -> String? {
        let groups = word.split(separator: UInt8(ascii: "_"), omittingEmptySubsequences: false)
        let areDigits = groups.joined().allSatisfy { Character(Unicode.Scalar($0)).hexDigitValue ?? radix < radix }
        return areDigits && !groups.contains(where: \.isEmpty) ? String(decoding: groups.joined(), as: UTF8.self) : nil
    }

    private static func isDigit(_ byte: UInt8) -> Bool { (0x30...0x39).contains(byte) }

    /// The numbers in a word that looks like `shape`, in which 0 stands for any digit.
    private static func numbers(_ word: Bytes, shape: String) -> [Int]? {
        guard word.elementsEqual(shape.utf8, by: { $1 == 0x30 ? isDigit($0) : $0 == $1 }) else { return nil }
        return word.split { !isDigit($0) }.map { $0.reduce(0) { $0 * 10 + Int($1 - 0x30) } }
    }

    /// RFC 3339 §5.6, where the date, the time or the offset may be left out.
    private static func isDateTime(_ word: Bytes) -> Bool {
        guard isDate(word.prefix(10)) else { return afterTime(word)?.isEmpty == true }
        guard let separator = word.dropFirst(10).first else { return true }
        guard "Tt ".utf8.contains(separator), let zone = afterTime(word.dropFirst(11)) else { return false }
        return zone.isEmpty || zone == [UInt8(ascii: "Z")] || zone == [UInt8(ascii: "z")] || zone.count == 6 && isHourAndMinute(unsigned(zone))
    }

    private static func isDate(_ word: Bytes) -> Bool {
        guard let date = numbers(word, shape: "0000-00-00"), (1...12).contains(date[1]) else { return false }
        let isLeapYear = date[0].isMultiple(of: date[0].isMultiple(of: 100) ? 400 : 4)
        return (1...[31, isLeapYear ? 29 : 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31][date[1] - 1]).contains(date[2])
    }

    private static func isHourAndMinute(_ word: Bytes) -> Bool { numbers(word, shape: "00:00").map { $0[0] < 24 && $0[1] < 60 } ?? false }

    /// What follows the time with which the word begins.
    private static func afterTime(_ word: Bytes) -> Bytes? {
        guard isHourAndMinute(word.prefix(5)) else { return nil }
        guard let seconds = numbers(word.dropFirst(5).prefix(3), shape: ":00") else { return word.dropFirst(5) }
        guard seconds[0] <= 60 else { return nil }
        let rest = word.dropFirst(8)
        return numbers(rest.prefix(2), shape: ".0") == nil ? rest : rest.dropFirst().drop(while: isDigit)
    }
}
