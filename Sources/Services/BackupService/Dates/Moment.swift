import CommandLine
import EtcdBase

/// The instant that a date means, however people and programs write it. A day, an hour or a minute means its last second. A date needs a zone,
/// because a local time that is read as UTC can select the state after the mistake that the user wants to undo. Pure functions.
struct Moment: Equatable, CustomStringConvertible {
    struct Mistake: Error {
        var reason: String
        /// Set if only the zone is missing: the instant that the text would mean in UTC.
        var secondsInUTC: Int64?

        init(_ reason: String) { self.reason = reason }

        static let unknownForm = Mistake("write a date as 2026-12-21Z, 2026-12-21T10:00Z, 2026-12-21T10:00:00+01:00, @1797847200 or \"3h ago\"")
        static let outOfRange = Mistake("must be in the years 1970 to 2261")
    }

    /// Since 1970.
    let seconds: Int64
    /// East of UTC, as it was written.
    private(set) var offsetSeconds: Int64 = 0
    static let textBytesMax = 200
    /// The end of 2261, the last year that `WallTime` can express.
    private static let secondsMax: Int64 = 9_214_646_399

    /// `assumesUTC` is for the dates of a protocol, which may have no zone.
    init(_ text: String, now: Int64, assumesUTC: Bool = false) throws(Mistake) {
        guard text.utf8.count <= Self.textBytesMax else { throw Mistake("is longer than \(Self.textBytesMax) bytes") }
        // Word processors replace the hyphen, and some locales have narrow spaces.
        let text = String(text.map { $0.isWhitespace ? " " : "\u{2010}\u{2011}\u{2013}\u{2212}".contains($0) ? "-" : $0 }).withoutOuterWhitespace
        var lacksZone = false
        if let backup = Backup(name: text, bytes: 0) {
            seconds = backup.seconds
        } else if let found = try Self.unixTime(text) {
            seconds = found
        } else if let found = try RelativeTime.seconds(text, now: now) {
            seconds = found
        } else {
            let fields = try DateScanner.fields(of: text.lowercased())
            offsetSeconds = try fields.offset()
            seconds = try fields.lastSecond(offset: offsetSeconds, now: now)
            lacksZone = fields.offsetSeconds == nil && fields.zoneName == nil
        }
        guard (0...Self.secondsMax).contains(seconds) else { throw .outOfRange }
        guard lacksZone, !assumesUTC else { return }
        var mistake = Mistake("the time zone is missing")
        mistake.secondsInUTC = seconds
        throw mistake
    }

    /// Returns `text`, which lacks a zone and would mean `secondsInUTC`, with the zone that is `offsetSeconds` east of UTC.
    static func adding(offsetSeconds: Int64, to text: String, secondsInUTC: Int64, now: Int64) -> String {
        let zone = offsetSeconds == 0 ? "Z" : offsetText(offsetSeconds)
        // A zone may merge with a word before it, and a negative offset after a day may be a time.
        let spelling = [text + zone, text + " " + zone].first { (try? Moment($0, now: now))?.offsetSeconds == offsetSeconds }
        return spelling ?? WallTime.shortest(secondsInUTC * 1_000_000_000).dropLast() + zone
    }

    private static func offsetText(_ seconds: Int64) -> String {
        (seconds < 0 ? "-" : "+") + WallTime.shortest(abs(seconds) * 1_000_000_000).dropFirst(11).prefix(5)
    }

    /// In UTC, and also in the zone in which it was written.
    var description: String {
        let universal = WallTime.shortest(seconds * 1_000_000_000)
        guard offsetSeconds != 0 else { return "\(universal) (UTC)" }
        let local = WallTime.shortest((seconds + offsetSeconds) * 1_000_000_000).dropLast()
        return "\(local)\(Self.offsetText(offsetSeconds)) (\(universal) in UTC)"
    }

    /// `@1797847200`. The mark may be missing before seconds or milliseconds whose digits cannot be a year, a month, a day and an hour.
    private static func unixTime(_ text: String) throws(Mistake) -> Int64? {
        let isMarked = text.hasPrefix("@")
        let parts = text.dropFirst(isMarked ? 1 : 0).split(separator: ".", maxSplits: 1, omittingEmptySubsequences: false)
        guard parts.allSatisfy({ !$0.isEmpty && $0.allSatisfy(\.isDigit) }) else { return nil }
        let digits = parts[0]
        guard isMarked || digits.count == 10 || digits.count == 13 else { return nil }
        guard isMarked || digits < "197" else { throw Mistake("may be a date or a Unix time; write 2026-12-21T10:00Z, or @\(digits.prefix(10))") }
        return Int64(digits.count == 13 ? digits.prefix(10) : digits) ?? .max
    }

    /// Days since 1970; nil for a day that does not exist, or is outside the years 1970 to 2261.
    static func days(year: Int64, month: Int64, day: Int64) -> Int64? {
        guard (1...31).contains(day), let first = WallTime.parse("\(year)-\(month < 10 ? "0" : "")\(month)-01T00:00:00Z") else { return nil }
        let days = first / 86_400_000_000_000 + day - 1
        return CivilDate(daysSince1970: days).day == day ? days : nil
    }
}

extension Character {
    var isDigit: Bool { isASCII && isNumber }
}
