import EtcdBase

/// The parts of a date as they were written, and the instant that they mean together. Pure functions.
struct DateFields {
    var year: Int64?
    var month: Int64?
    var day: Int64?
    /// 0 for `today`, 1 for `yesterday`.
    var daysAgo: Int64?
    /// 0 for Monday.
    var weekday: Int64?
    /// The hour, the minute and the second, as far as they were written.
    var time: [Int64]?
    var isAfternoon: Bool?
    var offsetSeconds: Int64?
    /// In lower case.
    var zoneName: String?

    static let weekdays = ["monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday"]
    static let universalZones = ["z", "ut", "utc", "gmt", "etc/utc"]
    /// The abbreviations with one meaning, in minutes east of UTC.
    static let zones: [String: Int64] = [
        "wet": 0, "west": 60, "cet": 60, "cest": 120, "mez": 60, "mesz": 120, "eet": 120, "eest": 180, "msk": 180, "wat": 60, "cat": 120,
        "sast": 120, "eat": 180, "pkt": 300, "wib": 420, "wita": 480, "wit": 540, "hkt": 480, "sgt": 480, "jst": 540, "kst": 540, "awst": 480,
        "acst": 570, "acdt": 630, "aest": 600, "aedt": 660, "nzst": 720, "nzdt": 780, "hst": -600, "akst": -540, "akdt": -480, "pdt": -420,
        "mst": -420, "mdt": -360, "est": -300, "edt": -240, "adt": -180, "nst": -210, "ndt": -150, "brt": -180,
    ]
    /// Those with several meanings.
    static let ambiguousZones = [
        "cst": "-06:00 (North America) or +08:00 (China)", "cdt": "-05:00 (North America) or -04:00 (Cuba)",
        "pst": "-08:00 (North America) or +08:00 (Philippines)", "ist": "+05:30 (India), +02:00 (Israel) or +01:00 (Ireland)",
        "bst": "+01:00 (Britain) or +06:00 (Bangladesh)", "ast": "-04:00 (Atlantic) or +03:00 (Arabia)",
    ]

    var hasDay: Bool { daysAgo != nil || (month != nil && day != nil) }

    /// In seconds east of UTC. A number counts before a name: Go writes both.
    func offset() throws(Moment.Mistake) -> Int64 {
        if let offsetSeconds { return offsetSeconds }
        guard let zoneName, !Self.universalZones.contains(zoneName) else { return 0 }
        if let minutes = Self.zones[zoneName] { return minutes * 60 }
        if let meanings = Self.ambiguousZones[zoneName] {
            throw Moment.Mistake("the zone \(zoneName.uppercased()) is ambiguous; write its offset instead: \(meanings)")
        }
        throw Moment.Mistake("the zone \"\(zoneName)\" is not known; write its offset instead, such as +01:00")
    }

    /// In seconds since 1970.
    func lastSecond(offset: Int64, now: Int64) throws(Moment.Mistake) -> Int64 {
        let days = try days(today: max(0, now + offset) / 86_400)
        // 1970 began on a Thursday.
        if let weekday, weekday != (days + 3) % 7, days >= 0 {
            let name = Self.weekdays[Int((days + 3) % 7)]
            throw Moment.Mistake("that day is a \(name.prefix(1).uppercased())\(name.dropFirst()); correct the date or the weekday")
        }
        let written = time ?? []
        var clock = written + [23, 59, 59].dropFirst(written.count)
        if let isAfternoon {
            guard time != nil, (1...12).contains(clock[0]) else { throw Moment.Mistake("with AM or PM the hour must be from 1 to 12") }
            clock[0] = clock[0] % 12 + (isAfternoon ? 12 : 0)
        }
        let seconds = days * 86_400 + clock[0] * 3600 + clock[1] * 60 + clock[2] - offset
        // ISO 8601 has 24:00 for the end of a day, and UTC has leap seconds before January and July.
        let isEndOfDay = clock[0] == 24 && written.dropFirst().allSatisfy { $0 == 0 }
        let next = CivilDate(daysSince1970: max(0, seconds) / 86_400)
        let isLeapSecond = clock[2] == 60 && seconds % 86_400 == 0 && next.day == 1 && next.month % 6 == 1
        guard clock[0] < 24 || isEndOfDay, clock[1] < 60, clock[2] < 60 || isLeapSecond else {
            throw Moment.Mistake("that time does not exist; a day has the times from 00:00:00 to 23:59:59")
        }
        return seconds
    }

    private func days(today: Int64) throws(Moment.Mistake) -> Int64 {
        if let daysAgo, year == nil, month == nil, day == nil { return today - daysAgo }
        guard let month, let day, daysAgo == nil else { throw Moment.Mistake("does not name one day; \(Moment.Mistake.unknownForm.reason)") }
        // Without a year, as syslog writes dates, it is the latest such day. It may be tomorrow in the zone of that log.
        let tomorrow = CivilDate(daysSince1970: today + 1)
        let year = year ?? tomorrow.year - ((month, day) > (tomorrow.month, tomorrow.day) ? 1 : 0)
        guard (1970...2261).contains(year) else { throw .outOfRange }
        guard (1...12).contains(month) else { throw Moment.Mistake("month \(month) does not exist; write year-month-day, as in 2026-12-21") }
        guard let days = Moment.days(year: year, month: month, day: day) else {
            throw Moment.Mistake("that day does not exist: month \(month) of \(year) has no day \(day)")
        }
        return days
    }
}
