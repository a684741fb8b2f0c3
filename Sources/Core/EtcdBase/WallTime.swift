/// RFC 3339 times in UTC, as nanoseconds since 1970. Pure functions.
package enum WallTime {
    /// With nine digits of fraction.
    package static func format(_ nanoseconds: Int64) -> String {
        let seconds = nanoseconds / 1_000_000_000
        let date = CivilDate(daysSince1970: seconds / 86_400)
        let rest = seconds % 86_400
        return "\(padded(date.year, 4))-\(padded(date.month, 2))-\(padded(date.day, 2))T\(padded(rest / 3600, 2)):\(padded(rest / 60 % 60, 2)):"
            + "\(padded(rest % 60, 2)).\(padded(nanoseconds % 1_000_000_000, 9))Z"
    }

    /// `2026-11-21T09:12:00.123456Z`
    package static let microsecondsTextBytes = 27

    /// Writes such a text without allocating memory, for signal handlers too. Requires room for it.
    package static func write(microseconds: Int64, to text: inout MutableSpan<UInt8>) {
        let seconds = microseconds / 1_000_000
        let date = CivilDate(daysSince1970: seconds / 86_400)
        let second = seconds % 86_400
        write(date.year, 4, "-", at: 0, &text)
        write(date.month, 2, "-", at: 5, &text)
        write(date.day, 2, "T", at: 8, &text)
        write(second / 3600, 2, ":", at: 11, &text)
        write(second / 60 % 60, 2, ":", at: 14, &text)
        write(second % 60, 2, ".", at: 17, &text)
        write(microseconds % 1_000_000, 6, "Z", at: 20, &text)
    }

    private static func write(_ number: Int64, _ digits: Int, _ end: Unicode.Scalar, at start: Int, _ text: inout MutableSpan<UInt8>) {
        var rest = number
        for place in (start..<start + digits).reversed() {
            text[place] = 0x30 + UInt8(truncatingIfNeeded: rest % 10)
            rest /= 10
        }
        text[start + digits] = UInt8(ascii: end)
    }

    /// As Go writes times: the fraction has no zeros at its end. Times before 1970 are shown as its beginning.
    package static func shortest(_ nanoseconds: Int64) -> String {
        var text = Substring(format(max(0, nanoseconds)).dropLast())
        while text.last == "0" { text = text.dropLast() }
        if text.last == "." { text = text.dropLast() }
        return text + "Z"
    }

    private static func padded(_ number: Int64, _ digits: Int) -> String {
        let text = String(number)
        return String(repeating: "0", count: max(0, digits - text.count)) + text
    }

    /// Any offset and any fraction; nil for anything else, and for years that the number of nanoseconds cannot express.
    package static func parse(_ text: String) -> Int64? {
        let bytes = Array(text.utf8)
        func number(_ start: Int, _ count: Int) -> Int64? {
            guard start + count <= bytes.count else { return nil }
            var value: Int64 = 0
            for byte in bytes[start..<(start + count)] {
                guard byte >= 0x30, byte <= 0x39 else { return nil }
                value = value * 10 + Int64(byte - 0x30)
            }
            return value
        }
        guard bytes.count >= 20, bytes[4] == UInt8(ascii: "-"), bytes[7] == UInt8(ascii: "-"), bytes[10] == UInt8(ascii: "T"),
            let year = number(0, 4), let month = number(5, 2), let day = number(8, 2), let hour = number(11, 2),
            let minute = number(14, 2), let second = number(17, 2), (1...12).contains(month), (1970...2261).contains(year)
        else { return nil }
        var position = 19
        var fraction: Int64 = 0
        if bytes[position] == UInt8(ascii: ".") {
            position += 1
            var scale: Int64 = 100_000_000
            while let digit = number(position, 1) {
                fraction += digit * scale
                scale /= 10
                position += 1
            }
        }
        guard position < bytes.count, let offset = offset(bytes, position, number) else { return nil }
        let shiftedYear = month <= 2 ? year - 1 : year
        let dayOfYear = (153 * (month + (month > 2 ? -3 : 9)) + 2) / 5 + day - 1
        let yearOfEra = shiftedYear % 400
        let dayOfEra = yearOfEra * 365 + yearOfEra / 4 - yearOfEra / 100 + dayOfYear
        let days = shiftedYear / 400 * 146_097 + dayOfEra - 719_468
        return (days * 86_400 + hour * 3600 + minute * 60 + second - offset) * 1_000_000_000 + fraction
    }

    /// Seconds east of UTC.
    private static func offset(_ bytes: [UInt8], _ position: Int, _ number: (Int, Int) -> Int64?) -> Int64? {
        if bytes[position] == UInt8(ascii: "Z") { return position + 1 == bytes.count ? 0 : nil }
        guard bytes.count == position + 6, let hours = number(position + 1, 2), let minutes = number(position + 4, 2) else { return nil }
        let seconds = hours * 3600 + minutes * 60
        return bytes[position] == UInt8(ascii: "-") ? -seconds : seconds
    }
}
