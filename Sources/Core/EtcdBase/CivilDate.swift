/// A day of the Gregorian calendar. Requires a day from 1970 on.
///
/// Years are counted from March, so that the leap day is the last one: day n of such a year lies in month (5n + 2) / 153, and
/// 400 years have 146,097 days.
package struct CivilDate {
    package let year: Int64
    package let month: Int64
    package let day: Int64

    package init(daysSince1970 days: Int64) {
        let shifted = days + 719_468
        let era = shifted / 146_097
        let dayOfEra = shifted % 146_097
        let yearOfEra = (dayOfEra - dayOfEra / 1460 + dayOfEra / 36_524 - dayOfEra / 146_096) / 365
        let dayOfYear = dayOfEra - (365 * yearOfEra + yearOfEra / 4 - yearOfEra / 100)
        let marchMonth = (5 * dayOfYear + 2) / 153
        day = dayOfYear - (153 * marchMonth + 2) / 5 + 1
        month = marchMonth < 10 ? marchMonth + 3 : marchMonth - 9
        year = yearOfEra + era * 400 + (month <= 2 ? 1 : 0)
    }
}
