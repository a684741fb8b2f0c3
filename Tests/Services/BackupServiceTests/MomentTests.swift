import EtcdBase
import Testing

@testable import BackupService

@Suite struct MomentTests {
    /// 2026-12-21T12:00:00Z, a Monday.
    private let now: Int64 = 1_797_854_400

    /// The instant in UTC, or the reason for the refusal.
    private func meaning(_ text: String, assumesUTC: Bool = true) -> String {
        do { return WallTime.shortest(try Moment(text, now: now, assumesUTC: assumesUTC).seconds * 1_000_000_000) } catch { return error.reason }
    }

    @Test(arguments: ["2026-12-21", "2026-12-21T10-00", "2026-12-21 10:00:30", "20261221100030", "yesterday", "today 3pm", "Dec 21 10:00"])
    func `a date needs a zone, and can be shown with any zone`(text: String) throws {
        #expect(meaning(text, assumesUTC: false) == "the time zone is missing")
        let seconds = try Moment(text, now: now, assumesUTC: true).seconds
        for offset: Int64 in [0, 19_800, -18_000] {
            let spelling = Moment.adding(offsetSeconds: offset, to: text, secondsInUTC: seconds, now: now)
            #expect(try Moment(spelling, now: now).seconds == seconds - offset, "\(spelling)")
        }
    }

    @Test func `the times that the programs and the console print need no addition`() throws {
        let descriptions = try ["2026-12-21T10:00:30Z", "2026-12-21T05:00:30-05:00"].map { try Moment($0, now: now).description }
        let others = [
            WallTime.format(1_797_847_230_000_000_000), "2026-12-21T10-00-30Z", "2026-12-21 11:00:30+01:00", "@1797847230", "7170s ago",
            "etcd-2026-12-21T10-00-30Z-cluster-1-revision-5.db",
        ]
        for text in descriptions + others { #expect(meaning(text, assumesUTC: false) == "2026-12-21T10:00:30Z", "\(text)") }
    }

    @Test(arguments: [
        "2026-12-21T10:00:30Z", "2026-12-21t10:00:30z", " 2026-12-21 10:00:30\n", "2026-12-21T10:00:30.999999999Z", "2026-12-21T11:00:30,5+01:00",
        "2026-12-21T05:00:30-0500", "2026-12-21 15:30:30 +5:30", "2026-12-21 18:00:30+08", "2026-12-21 18:00:30 UTC+8", "20261221T100030Z",
        "20261221100030", "20261221-100030", "2026-12-21T10-00-30Z", "2026-12-21_10.00.30", "2026/12/21 10:00:30", "21.12.2026 10:00:30",
        "12/21/2026, 10:00:30\u{202F}AM", "Mon Dec 21 10:00:30 UTC 2026", "Mon Dec 21 11:00:30 AM CET 2026", "Mon Dec 21 14:00:30 +04 2026",
        "Mon 21 Dec 2026 07:00:30 PM JST", "Mon, 21 Dec 2026 11:00:30 +0100", "Mon, 21 Dec 2026 10:00:30 GMT", "Dec 21 10:00:30",
        "2026-12-21 18:00:30.123 +0800 CST m=+0.001", "2026-12-21 14:00:30 +0400 +04", "2026-12-21 10:00:30 +0000 UTC",
        "Mon Dec 21 2026 11:00:30 GMT+0100 (Central European Standard Time)", "2026-12-21T11:00:30+01:00[Europe/Berlin]",
        "21/Dec/2026:10:00:30 +0000", "December 21st, 2026 at 5:00:30 a.m. EST", "@1797847230", "@1797847230.5", "1797847230", "1797847230123",
        "etcd-2026-12-21T10-00-30Z-cluster-1-revision-5.db", "today 10:00:30", "7170s ago", "1h59m30s ago", "1 hour, 59 mins and 30 seconds ago",
    ])
    func `all spellings of one instant agree`(text: String) { #expect(meaning(text) == "2026-12-21T10:00:30Z") }

    @Test func `a day, an hour and a minute mean their last second`() {
        let meanings = [
            "2026-12-21": "12-21T23:59:59", "2026-12-21Z": "12-21T23:59:59", "2026-1-5": "01-05T23:59:59", "20260105": "01-05T23:59:59",
            "5 Jan 2026": "01-05T23:59:59", "2026-12-21 +08:00": "12-21T15:59:59", "2026-12-21T10": "12-21T10:59:59",
            "2026-12-21T10+01": "12-21T09:59:59", "2026-12-21T10-05:00": "12-21T15:59:59", "2026-12-21T10-00": "12-21T10:00:59",
            "2026-12-21T10:00-05": "12-21T15:00:59", "2026-12-21 9:00": "12-21T09:00:59", "2026-12-21 12am": "12-21T00:59:59",
            "yesterday": "12-20T23:59:59", "Yesterday 3:30pm": "12-20T15:30:59", "2026-12-20T24:00:00": "12-21T00:00:00",
        ]
        for (text, instant) in meanings { #expect(meaning(text) == "2026-\(instant)Z", "\(text)") }
    }

    @Test func `durations are counted back from now`() {
        let meanings = [
            "now": "12-21T12:00", "3h ago": "12-21T09:00", "-3h": "12-21T09:00", "now-90m": "12-21T10:30", "1.5 Hours Ago": "12-21T10:30",
            "an hour ago": "12-21T11:00", "2 days ago": "12-19T12:00", "last week": "12-14T12:00", "2 months ago": "10-21T12:00",
        ]
        for (text, instant) in meanings { #expect(meaning(text) == "2026-\(instant):00Z", "\(text)") }
    }

    @Test func `what does not exist or is ambiguous is refused with the cure`() {
        let reasons = [
            "2026-02-29": "day does not exist", "2100-02-29": "day does not exist", "2026-04-31T10:00:00Z": "day does not exist",
            "2026-12-00": "day does not exist", "2026-21-12": "month 21", "2026-12-21T25:00": "time does not exist",
            "2026-12-21T24:01": "time does not exist", "2026-12-21T10:60": "time does not exist", "2026-12-21T23:59:60Z": "time does not exist",
            "2026-12-21T10:00+25:00": "offset does not exist", "2026-12-21 13:00 pm": "from 1 to 12", "Tue, 21 Dec 2026": "is a Monday",
            "01/02/2026": "2026-02-01 or 2026-01-02", "21/12/26": "year is ambiguous", "2026122110": "Unix time", "3h": "\"3h ago\"",
            "Mon Dec 21 10:00:00 CST 2026": "+08:00 (China)", "2026-12-21 10:00 Europe/Berlin": "write its offset",
            "2026-12-21-05:00": "a time or an offset", "2026-12-21 10:00 +0200 CET": "differ", "10:00": "does not name one day",
            "1969-12-31": "years 1970", "@99999999999999999999": "years 1970", "99999999999999999999 years ago": "years 1970",
            "3M ago": "write a date",
        ]
        for (text, reason) in reasons { #expect(meaning(text).contains(reason), "\(text): \(meaning(text))") }
        #expect(meaning("2028-02-29") == "2028-02-29T23:59:59Z")
    }

    @Test func `no mixture of pieces of dates stops the program`() {
        let pieces = [
            "2026-12-21", "1970-01-01", "T", "99999999999999", "0", "10:00", "+23:59", "-", ".", "/", ":", "Dec", "Mon", "pm", "(", "@", "é", " ",
        ]
        for a in pieces { for b in pieces { for c in pieces { #expect(!meaning(a + b + c).isEmpty) } } }
    }
}
