/// Takes a date apart: ISO 8601 and RFC 3339, RFC 5322, and what `date`, Go, JavaScript and web servers print. Each part may occur once, in any
/// order. `DateFields` checks the values.
struct DateScanner {
    private typealias Mistake = Moment.Mistake

    private var rest: Substring
    private var fields = DateFields()
    private static let months = [
        "january", "february", "march", "april", "may", "june", "july", "august", "september", "october", "november", "december",
    ]

    /// Requires lower case.
    static func fields(of text: String) throws(Moment.Mistake) -> DateFields {
        var scanner = DateScanner(rest: text[...])
        while let next = scanner.rest.first {
            switch next {
            case " ", ",": scanner.rest.removeFirst()
            case "+", "-": try scanner.offset()
            case "(", "[": try scanner.zoneComment()
            case _ where next.isDigit: try scanner.number()
            default: try scanner.word()
            }
        }
        return scanner.fields
    }

    // MARK: Numbers

    private mutating func number() throws(Mistake) {
        let digits = takeDigits()
        guard digits.count <= 14, let value = Int64(digits) else { throw .unknownForm }
        let following = rest.drop { $0 == " " }
        let isHour = rest.first == ":" || ["am", "pm", "a.m", "p.m"].contains(where: following.hasPrefix)
        if isHour {
            try time(digits)
        } else if fields.hasDay {
            // After a month and a day, four digits are the year.
            let isYear = digits.count == 4 && fields.year == nil && fields.daysAgo == nil
            if isYear { fields.year = value } else { try time(digits) }
        } else if [8, 12, 14].contains(digits.count) {
            let pairs = Self.pairs(digits)
            try setDate(pairs[0] * 100 + pairs[1], pairs[2], pairs[3])
            if pairs.count > 4 { try set(\.time, Array(pairs[4...])) } else { skipSeparatorBeforeTime() }
        } else if let separator = rest.first, "-/.".contains(separator), let next = rest.dropFirst().first, next != " " {
            try date(digits, separator)
        } else if digits.count == 4 {
            try set(\.year, value)
        } else {
            guard digits.count <= 2 else { throw .unknownForm }
            try set(\.day, value)
            _ = ["st", "nd", "rd", "th", "."].contains { take($0) }
        }
    }

    /// Three parts with one kind of separator. The middle one may be the name of a month.
    private mutating func date(_ first: Substring, _ separator: Character) throws(Mistake) {
        rest.removeFirst()
        let name = take(while: \.isLetter)
        guard let a = Int64(first), let b = name.isEmpty ? Int64(takeDigits()) : Self.index(of: name, in: Self.months).map({ $0 + 1 }),
            take(String(separator))
        else { throw .unknownForm }
        let last = takeDigits()
        guard let c = Int64(last) else { throw .unknownForm }
        if first.count == 4 {
            try setDate(a, b, c)
        } else if last.count != 4 {
            throw Mistake("the year is ambiguous; write it first and with four digits, as in 2026-12-21")
        } else if !name.isEmpty || a > 12 || a == b {
            try setDate(c, b, a)
        } else if b > 12 {
            try setDate(c, a, b)
        } else {
            let (x, y) = (a < 10 ? "0\(a)" : "\(a)", b < 10 ? "0\(b)" : "\(b)")
            throw Mistake("the order of day and month is ambiguous; write year-month-day: \(c)-\(y)-\(x) or \(c)-\(x)-\(y)")
        }
        skipSeparatorBeforeTime()
    }

    /// As in file names and in the logs of web servers. `2026-12-21-05:00` may have a time or an offset, and is left to `offset`.
    private mutating func skipSeparatorBeforeTime() {
        let isHyphenBeforeTime = rest.first == "-" && rest.dropFirst().prefix { $0 != " " }.filter(\.isDigit).count == 6
        if rest.first == "_" || rest.first == ":" || isHyphenBeforeTime { rest.removeFirst() }
    }

    /// `10`, `10:00`, `10:00:00.5`, `1000`, `100000`, and with other separators `10-00-00`, `10.00` and `10h00`.
    private mutating func time(_ digits: Substring) throws(Mistake) {
        guard [1, 2, 4, 6].contains(digits.count) else { throw .unknownForm }
        var parts = Self.pairs(digits)
        // In `10-05:00` and `10-0500` the hyphen begins an offset.
        if digits.count <= 2, let separator = rest.first, ":-._h".contains(separator), separator != "-" || rest.dropFirst(3).first != ":" {
            while parts.count < 3, rest.first == separator {
                let part = rest.dropFirst().prefix(while: \.isDigit)
                guard part.count == 2 || (part.count == 1 && separator == ":") else { break }
                parts += Self.pairs(part)
                rest = rest[part.endIndex...]
            }
        }
        if parts.count == 3, rest.first == "." || rest.first == ",", rest.dropFirst().first?.isDigit == true {
            rest = rest.dropFirst().drop(while: \.isDigit)
        }
        try set(\.time, parts)
    }

    /// `+01`, `+0100`, `+01:00`, `+1`.
    private mutating func offset() throws(Mistake) {
        let isWest = rest.removeFirst() == "-"
        var digits = takeDigits()
        guard (1...4).contains(digits.count) else { throw .unknownForm }
        if digits.count <= 2, take(":") {
            let minutes = takeDigits()
            guard minutes.count == 2 else { throw .unknownForm }
            digits += minutes
        }
        guard fields.time != nil || !isWest || fields.zoneName != nil else {
            throw Mistake("what follows the day may be a time or an offset; write both, as in 2026-12-21T10:00-05:00")
        }
        let parts = Self.pairs(digits) + [0]
        guard parts[0] < 24, parts[1] < 60 else { throw Mistake("that offset does not exist; write hours and minutes, as in +05:30") }
        let seconds = (parts[0] * 3600 + parts[1] * 60) * (isWest ? -1 : 1)
        // Go repeats the offset of a zone that has no abbreviation.
        if fields.offsetSeconds != seconds { try set(\.offsetSeconds, seconds) }
    }

    // MARK: Words

    private mutating func word() throws(Mistake) {
        if rest.hasPrefix("m=") {
            // The reading of Go's monotonic clock.
            _ = take { $0 != " " }
            return
        }
        for (marks, isAfternoon) in [(["a.m.", "a.m"], false), (["p.m.", "p.m"], true)] where marks.contains(where: { take($0) }) {
            return try set(\.isAfternoon, isAfternoon)
        }
        let word = take { $0.isASCII && ($0.isLetter || $0 == "/" || $0 == "_") }
        switch word {
        case "": throw .unknownForm
        case "t": guard fields.hasDay, rest.first?.isDigit == true else { throw .unknownForm }
        case "at", "of": break
        case "am", "pm": try set(\.isAfternoon, word == "pm")
        case "today", "yesterday": try set(\.daysAgo, word == "today" ? 0 : 1)
        case "noon": try set(\.time, [12, 0])
        default:
            if let month = Self.index(of: word, in: Self.months) {
                try set(\.month, month + 1)
            } else if let weekday = Self.index(of: word, in: DateFields.weekdays) {
                try set(\.weekday, weekday)
            } else {
                guard fields.hasDay || fields.time != nil else { throw .unknownForm }
                return try zone(String(word))
            }
            _ = take(".")
        }
    }

    /// Beside an offset, only a zone's name is ignored, and only if it does not contradict the offset.
    private mutating func zone(_ name: String) throws(Mistake) {
        let isUniversal = DateFields.universalZones.contains(name)
        if let offset = fields.offsetSeconds {
            let minutes = isUniversal ? 0 : DateFields.zones[name]
            guard minutes == nil || minutes == offset / 60 else { throw Mistake("the offset and the zone \(name.uppercased()) differ; write one") }
            guard minutes != nil || name.contains("/") || (name.count <= 5 && name.hasSuffix("t")) else { throw .unknownForm }
        } else if !isUniversal, rest.drop(while: { $0 == " " }).first.map("+-".contains) == true {
            throw Mistake("an offset is counted from UTC; remove \"\(name)\" before it")
        }
        try set(\.zoneName, name)
    }

    /// `(Central European Time)` or `[Europe/Berlin]`, which counts only without an offset.
    private mutating func zoneComment() throws(Mistake) {
        let end: Character = rest.removeFirst() == "(" ? ")" : "]"
        let name = take { $0 != end }
        guard take(String(end)) else { throw .unknownForm }
        if fields.zoneName == nil { fields.zoneName = String(name) }
    }

    // MARK: Pieces

    private mutating func set<Value>(_ field: WritableKeyPath<DateFields, Value?>, _ value: Value) throws(Mistake) {
        guard fields[keyPath: field] == nil else { throw .unknownForm }
        fields[keyPath: field] = value
    }

    private mutating func setDate(_ year: Int64, _ month: Int64, _ day: Int64) throws(Mistake) {
        try set(\.year, year)
        try set(\.month, month)
        try set(\.day, day)
    }

    private mutating func take(_ text: String) -> Bool {
        guard rest.hasPrefix(text) else { return false }
        rest.removeFirst(text.count)
        return true
    }

    private mutating func take(while isPart: (Character) -> Bool) -> Substring {
        let taken = rest.prefix(while: isPart)
        rest = rest[taken.endIndex...]
        return taken
    }

    private mutating func takeDigits() -> Substring { take(while: \.isDigit) }

    /// Numbers of two digits each, of which the first may have one.
    private static func pairs(_ digits: Substring) -> [Int64] {
        let values = (digits.count % 2 == 0 ? [] : [0]) + digits.utf8.map { Int64($0) - 0x30 }
        return stride(from: 0, to: values.count, by: 2).map { values[$0] * 10 + values[$0 + 1] }
    }

    /// A name may be shortened to three letters or more.
    private static func index(of word: Substring, in names: [String]) -> Int64? {
        word.count < 3 ? nil : names.firstIndex { $0.hasPrefix(word) }.map { Int64($0) }
    }
}
