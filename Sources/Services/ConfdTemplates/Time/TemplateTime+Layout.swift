/// Go's time layouts, which show how to print Mon Jan 2 15:04:05 MST 2006.
extension TemplateTime {
    private static let months = [
        "January", "February", "March", "April", "May", "June", "July", "August", "September", "October", "November", "December",
    ]
    private static let weekdays = ["Sunday", "Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday"]

    static func monthName(_ month: Int) -> String { months.indices.contains(month - 1) ? months[month - 1] : "%!Month(\(month))" }
    static func weekdayName(_ weekday: Int) -> String { weekdays[weekday] }

    func formatted(_ layout: [UInt8]) -> [UInt8] {
        let elements = elements + zoneElements
        var (output, rest) = ([UInt8](), layout[...])
        while let first = rest.first {
            let match = fraction(rest) ?? elements.first { Self.begins(rest, with: $0.layout) }.map { ($0.layout.utf8.count, $0.text) }
            if let match { output += match.text.utf8 } else { output.append(first) }
            rest = rest.dropFirst(match?.length ?? 1)
        }
        return output
    }

    /// `Jan` and `Mon` at the start of a longer word are plain text.
    private static func begins(_ layout: ArraySlice<UInt8>, with element: String) -> Bool {
        guard layout.starts(with: element.utf8) else { return false }
        guard element == "Jan" || element == "Mon", let next = layout.dropFirst(3).first else { return true }
        return !("a"..."z").contains(Unicode.Scalar(next))
    }

    private func padded(_ number: Int, _ width: Int = 2, with filler: Character = "0") -> String {
        String(repeating: filler, count: max(0, width - String(number).count)) + String(number)
    }

    /// Of two that begin alike, the longer comes first.
    private var elements: [(layout: String, text: String)] {
        let (monthName, weekdayName, hour12) = (Self.monthName(month), Self.weekdayName(weekday), (hour + 11) % 12 + 1)
        return [
            ("January", monthName), ("Jan", String(monthName.prefix(3))), ("Monday", weekdayName), ("Mon", String(weekdayName.prefix(3))),
            ("MST", zoneName), ("2006", padded(year, 4)), ("_2006", "_" + padded(year, 4)), ("002", padded(dayOfYear, 3)),
            ("__2", padded(dayOfYear, 3, with: " ")), ("_2", padded(day, with: " ")), ("01", padded(month)), ("02", padded(day)),
            ("03", padded(hour12)), ("04", padded(minute)), ("05", padded(secondOfMinute)), ("06", padded(year % 100)), ("15", padded(hour)),
            ("1", String(month)), ("2", String(day)), ("3", String(hour12)), ("4", String(minute)), ("5", String(secondOfMinute)),
            ("PM", hour < 12 ? "AM" : "PM"), ("pm", hour < 12 ? "am" : "pm"),
        ]
    }

    /// With `Z` in place of the sign, UTC prints as `Z`.
    private var zoneElements: [(layout: String, text: String)] {
        let offset = abs(offsetSeconds)
        let parts = [padded(offset / 3600), padded(offset / 60 % 60), padded(offset % 60)]
        let forms = [("070000", 3, ""), ("07:00:00", 3, ":"), ("0700", 2, ""), ("07:00", 2, ":"), ("07", 1, "")]
        return forms.flatMap { layout, count, separator -> [(layout: String, text: String)] in
            let text = (offsetSeconds < 0 ? "-" : "+") + parts.prefix(count).joined(separator: separator)
            return [("-" + layout, text), ("Z" + layout, offset == 0 ? "Z" : text)]
        }
    }

    /// `.000` has as many digits as zeros. `.999` drops trailing zeros, and the point if no digit is left. A comma may replace the point.
    private func fraction(_ layout: ArraySlice<UInt8>) -> (length: Int, text: String)? {
        guard let point = layout.first, ".,".utf8.contains(point), let digit = layout.dropFirst().first, "09".utf8.contains(digit) else { return nil }
        let count = layout.dropFirst().prefix { $0 == digit }.count
        if let next = layout.dropFirst(count + 1).first, ("0"..."9").contains(Unicode.Scalar(next)) { return nil }
        var digits = padded(nanosecond, 9).prefix(count)
        while digit == UInt8(ascii: "9"), digits.last == "0" { digits.removeLast() }
        return (count + 1, digits.isEmpty ? "" : String(Unicode.Scalar(point)) + digits)
    }
}
