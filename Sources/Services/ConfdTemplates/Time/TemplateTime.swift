import EtcdBase
import EtcdSystem
import Glibc
import GoTemplate

/// Go's `time.Time`, as `datetime` returns it. The C library finds the local zone in TZ or /etc/localtime.
struct TemplateTime: GoObject {
    static let typeName = "time.Time"
    private static let second = 1_000_000_000
    /// From the year 1, where Go's times begin, to 1970.
    private static let epochSeconds = 62_135_596_800

    /// Since 1970.
    let seconds: Int
    let nanosecond: Int
    let isUTC: Bool
    let year: Int, month: Int, day: Int, hour: Int, minute: Int, secondOfMinute: Int, weekday: Int, dayOfYear: Int
    let offsetSeconds: Int
    let zoneName: String

    static var now: TemplateTime { TemplateTime(seconds: 0, nanoseconds: Int(Clock.wallNanoseconds), isUTC: false) }

    /// Requires a year that fits 32 bits.
    private init(seconds: Int, nanoseconds: Int, isUTC: Bool) {
        nanosecond = (nanoseconds % Self.second + Self.second) % Self.second
        self.seconds = seconds + nanoseconds / Self.second - (nanoseconds % Self.second < 0 ? 1 : 0)
        self.isUTC = isUTC
        var (instant, parts) = unsafe (self.seconds, tm())
        let isLocal = !isUTC && Self.localZone != nil
        _ = unsafe isLocal ? localtime_r(&instant, &parts) : gmtime_r(&instant, &parts)
        (year, month, day) = unsafe (Int(parts.tm_year) + 1900, Int(parts.tm_mon) + 1, Int(parts.tm_mday))
        (hour, minute, secondOfMinute) = unsafe (Int(parts.tm_hour), Int(parts.tm_min), Int(parts.tm_sec))
        (weekday, dayOfYear, offsetSeconds) = unsafe (Int(parts.tm_wday), Int(parts.tm_yday) + 1, parts.tm_gmtoff)
        zoneName = unsafe isLocal ? String(cString: parts.tm_zone) : "UTC"
    }

    /// Nil if TZ names a zone that is not installed. Go then takes UTC. The C library would too, but under a part of that name.
    private static let localZone: String? = {
        guard let variable = HostFunctions.variable(Array("TZ".utf8)) else { return "Local" }
        let name = String(decoding: variable.drop { $0 == UInt8(ascii: ":") }, as: UTF8.self)
        return name.contains(where: \.isNumber) || Files.stamp(name.hasPrefix("/") ? name : "/usr/share/zoneinfo/" + name) != nil ? name : nil
    }()

    var typeName: String { Self.typeName }
    var text: String? { String(decoding: formatted(Array("2006-01-02 15:04:05.999999999 -0700 MST".utf8)), as: UTF8.self) }
    var rfc3339: [UInt8] { formatted(Array("2006-01-02T15:04:05.999999999Z07:00".utf8)) }

    func method(_ name: String) -> GoFunction? {
        if let value = property(name) { return .returning(value) }
        let duration = GoFunction.Parameter.integer(.duration)
        switch name {
        case "Format": return GoFunction(.string) { .string(formatted($0[0].bytes)) }
        case "Add": return GoFunction(duration) { .object(try adding($0[0].number)) }
        case "AddDate": return GoFunction(.int, .int, .int) { .object(try addingDate($0.map(\.number))) }
        case "Truncate": return GoFunction(duration) { .object(try adding(-excess(over: $0[0].number))) }
        case "Round": return GoFunction(duration) { .object(try rounded(to: $0[0].number)) }
        case "Sub": return comparing { .integer(Int(clamping: $0), .duration) }
        case "Before": return comparing { .bool($0 < 0) }
        case "After": return comparing { .bool($0 > 0) }
        case "Equal": return comparing { .bool($0 == 0) }
        default: return nil
        }
    }

    /// The methods without arguments.
    private func property(_ name: String) -> GoValue? {
        switch name {
        case "Year": .int(year)
        case "Month": .integer(month, .month)
        case "Day": .int(day)
        case "Hour": .int(hour)
        case "Minute": .int(minute)
        case "Second": .int(secondOfMinute)
        case "Nanosecond": .int(nanosecond)
        case "Weekday": .integer(weekday, .weekday)
        case "YearDay": .int(dayOfYear)
        case "Unix": .integer(seconds, .int64)
        case "UnixMilli": .integer(seconds * 1000 + nanosecond / 1_000_000, .int64)
        case "UnixMicro": .integer(seconds * 1_000_000 + nanosecond / 1000, .int64)
        case "UnixNano": .integer(Int(truncatingIfNeeded: total), .int64)
        case "UTC", "Local": .object(TemplateTime(seconds: seconds, nanoseconds: nanosecond, isUTC: name == "UTC"))
        case "Location": .text(isUTC ? "UTC" : Self.localZone ?? "UTC")
        case "IsZero": .bool(seconds == -Self.epochSeconds && nanosecond == 0)
        default: nil
        }
    }

    // MARK: Arithmetic

    /// Nanoseconds since 1970.
    private var total: Int128 { Int128(seconds) * Int128(Self.second) + Int128(nanosecond) }

    /// `result` gets this time minus the argument, in nanoseconds.
    private func comparing(_ result: @escaping (Int128) -> GoValue) -> GoFunction {
        GoFunction(.object(Self.typeName)) { arguments in
            guard case .object(let other as TemplateTime) = arguments[0] else { preconditionFailure("the executor checks the type") }
            return result(total - other.total)
        }
    }

    private static let outOfRange = GoFailure("the time is outside the years 1 to 9999")

    private func moved(toSeconds seconds: Int, nanoseconds: Int) throws(GoFailure) -> TemplateTime {
        guard seconds > -Self.epochSeconds, seconds < 253_402_300_800 else { throw Self.outOfRange }
        return TemplateTime(seconds: seconds, nanoseconds: nanoseconds, isUTC: isUTC)
    }

    private func adding(_ duration: Int) throws(GoFailure) -> TemplateTime {
        try moved(toSeconds: seconds + duration / Self.second, nanoseconds: nanosecond + duration % Self.second)
    }

    /// Years, months and days. The time of day stays, also across a change of the zone's offset.
    private func addingDate(_ amounts: [Int]) throws(GoFailure) -> TemplateTime {
        guard amounts.allSatisfy({ $0.magnitude < 10_000_000 }) else { throw Self.outOfRange }
        var parts = unsafe tm()
        unsafe (parts.tm_year, parts.tm_mon, parts.tm_mday) = (
            Int32(year - 1900 + amounts[0]), Int32(month - 1 + amounts[1]), Int32(day + amounts[2])
        )
        let local = unsafe timegm(&parts) + hour * 3600 + minute * 60 + secondOfMinute
        let guess = local - (try moved(toSeconds: local, nanoseconds: 0).offsetSeconds)
        return try moved(toSeconds: local - (try moved(toSeconds: guess, nanoseconds: 0).offsetSeconds), nanoseconds: nanosecond)
    }

    /// The nanoseconds since the last multiple of `duration`, counted from the year 1.
    private func excess(over duration: Int) -> Int {
        duration > 0 ? Int((total + Int128(Self.epochSeconds) * Int128(Self.second)) % Int128(duration)) : 0
    }

    private func rounded(to duration: Int) throws(GoFailure) -> TemplateTime {
        let excess = excess(over: duration)
        return try adding(excess <= 0 || excess < duration - excess ? -excess : duration - excess)
    }
}

extension GoIntegerType {
    fileprivate static let month = GoIntegerType("time.Month", text: { TemplateTime.monthName($0) })
    fileprivate static let weekday = GoIntegerType("time.Weekday", text: { TemplateTime.weekdayName($0) })
    fileprivate static let duration = GoIntegerType("time.Duration", text: { Interval.nanoseconds(Int64($0)).text }) { nanoseconds, name in
        if let unit = ["Nanoseconds": 1, "Microseconds": 1000, "Milliseconds": 1_000_000][name] {
            return .returning(.integer(nanoseconds / unit, .int64))
        }
        return ["Seconds": 1e9, "Minutes": 6e10, "Hours": 36e11][name].map { .returning(.float(Double(nanoseconds) / $0)) }
    }
}
