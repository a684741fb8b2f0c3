import CEtcdSystem

/// The beginning or the end of a certificate's validity (RFC 5280 §4.1.2.5).
struct CertificateTime: CustomStringConvertible {
    /// Since 1970.
    let seconds: Int64

    init(seconds: Int64) { self.seconds = seconds }

    /// Like Go it also takes an offset in place of the Z, and a short time without seconds.
    init(from reader: inout DERReader) throws(CertificateFault) {
        let (tag, text) = try reader.next()
        let digits = text.prefix { (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) }
        guard var pairs = Self.pairs(digits), let offset = Self.offset(text.dropFirst(digits.count)) else { throw reader.malformed }
        if tag == .utcTime, pairs.count == 5 { pairs.append(0) }
        if tag == .utcTime, pairs.count == 6 {
            pairs.insert(pairs[0] < 50 ? 20 : 19, at: 0)
        } else if tag != .generalizedTime || pairs.count != 7 {
            throw reader.malformed
        }
        var parts = unsafe tm()
        unsafe (parts.tm_year, parts.tm_mon, parts.tm_mday) = (pairs[0] * 100 + pairs[1] - 1900, pairs[2] - 1, pairs[3])
        unsafe (parts.tm_hour, parts.tm_min, parts.tm_sec) = (pairs[4], pairs[5], pairs[6])
        seconds = unsafe Int64(timegm(&parts)) - offset
        // `timegm` has moved a day or an hour that does not exist.
        guard unsafe [parts.tm_mon + 1, parts.tm_mday, parts.tm_hour, parts.tm_min, parts.tm_sec] == pairs[2...] else { throw reader.malformed }
    }

    /// As in RFC 3339.
    var description: String {
        var time = time_t(seconds)
        var parts = unsafe tm()
        unsafe _ = gmtime_r(&time, &parts)
        let numbers = unsafe [parts.tm_year + 1900, parts.tm_mon + 1, parts.tm_mday, parts.tm_hour, parts.tm_min, parts.tm_sec]
        return zip(numbers, "--T::Z").map { "\($0 < 10 ? "0" : "")\($0)\($1)" }.joined()
    }

    /// Numbers of two digits each.
    private static func pairs(_ text: ArraySlice<UInt8>) -> [Int32]? {
        let digits = text.map { Int32($0) - 48 }
        guard digits.count % 2 == 0, digits.allSatisfy({ (0...9).contains($0) }) else { return nil }
        return stride(from: 0, to: digits.count, by: 2).map { digits[$0] * 10 + digits[$0 + 1] }
    }

    /// Seconds ahead of UTC.
    private static func offset(_ zone: ArraySlice<UInt8>) -> Int64? {
        if zone.elementsEqual("Z".utf8) { return 0 }
        guard let sign = zone.first, "+-".utf8.contains(sign), let pairs = pairs(zone.dropFirst()), pairs.count == 2 else { return nil }
        return Int64(pairs[0] * 3600 + pairs[1] * 60) * (sign == UInt8(ascii: "-") ? -1 : 1)
    }
}
