import EtcdBase

/// Times that are counted back from now: `3h ago`, `1 day 2 hours ago`, `an hour ago`, `last week`, `-90m`, `now-3h`. Pure functions.
enum RelativeTime {
    /// A unit's names, in the singular, and its length in seconds or in months.
    private static let units: [(names: [String], seconds: Double, months: Double)] = [
        (["s", "sec", "second"], 1, 0), (["m", "min", "minute"], 60, 0), (["h", "hr", "hour"], 3600, 0), (["d", "day"], 86_400, 0),
        (["w", "wk", "week"], 604_800, 0), (["mo", "month"], 0, 1), (["y", "yr", "year"], 0, 12),
    ]

    /// In seconds since 1970; nil for a text of another form.
    static func seconds(_ text: String, now: Int64) throws(Moment.Mistake) -> Int64? {
        let lower = text.lowercased()
        if lower == "now" { return now }
        let lead = ["-", "now-", "now -"].first(where: lower.hasPrefix)
        let hasAgo = lead == nil && lower.hasSuffix("ago")
        guard let (seconds, months) = length(text.dropFirst(lead?.count ?? 0).dropLast(hasAgo ? 3 : 0)) else { return nil }
        guard lead != nil || hasAgo || lower.hasPrefix("last ") else { throw Moment.Mistake("is a duration; write \"\(text) ago\"") }
        guard seconds < 1e10, months < 1e4 else { throw .outOfRange }
        return try subtracting(months: Int64(months), from: now) - Int64(seconds.rounded())
    }

    private static func length(_ text: Substring) -> (seconds: Double, months: Double)? {
        var rest = text.drop { $0 == " " }
        var total: (seconds: Double, months: Double)?
        while !rest.isEmpty {
            let article = ["a ", "an ", "last "].first(where: rest.lowercased().hasPrefix)
            let digits = rest.prefix { $0.isDigit || $0 == "." }
            guard let count = article == nil ? Double(digits) : 1 else { return nil }
            rest = rest.dropFirst(article?.count ?? digits.count).drop { $0 == " " }
            let word = rest.prefix(while: \.isLetter)
            let name = word.lowercased()
            // `M` is a month for systemd and Grafana, and `ms` is no plural.
            guard word != "M", let unit = units.first(where: { $0.names.contains { name == $0 || ($0.count > 1 && name == $0 + "s") } }),
                unit.months == 0 || count == count.rounded()
            else { return nil }
            total = ((total?.seconds ?? 0) + count * unit.seconds, (total?.months ?? 0) + count * unit.months)
            rest = rest.dropFirst(word.count).drop { $0 == " " || $0 == "," }.trimmingPrefix("and ")
        }
        return total
    }

    /// The same day and time of an earlier month, or its last day if it is shorter.
    private static func subtracting(months: Int64, from now: Int64) throws(Moment.Mistake) -> Int64 {
        let today = CivilDate(daysSince1970: now / 86_400)
        let index = today.year * 12 + today.month - 1 - months
        for day in (1...today.day).reversed() {
            if let days = Moment.days(year: index / 12, month: index % 12 + 1, day: day) { return days * 86_400 + now % 86_400 }
        }
        throw .outOfRange
    }
}
