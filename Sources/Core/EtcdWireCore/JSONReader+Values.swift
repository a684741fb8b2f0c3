import EtcdBase

/// Reads the value of the field whose name was just read; nil for null.
extension JSONReader {
    package mutating func uint64() throws(JSONError) -> UInt64? {
        guard let number = try integer("an unsigned 64-bit integer") else { return nil }
        guard !number.isNegative else { throw outOfRange("an unsigned 64-bit integer") }
        return number.magnitude
    }

    package mutating func int64() throws(JSONError) -> Int64? {
        guard let number = try integer("a 64-bit integer") else { return nil }
        if number.isNegative {
            guard number.magnitude <= 1 << 63 else { throw outOfRange("a 64-bit integer") }
            return Int64(truncatingIfNeeded: 0 &- number.magnitude)
        }
        guard let value = Int64(exactly: number.magnitude) else { throw outOfRange("a 64-bit integer") }
        return value
    }

    package mutating func uint32() throws(JSONError) -> UInt32? {
        guard let number = try integer("an unsigned 32-bit integer") else { return nil }
        guard !number.isNegative, let value = UInt32(exactly: number.magnitude) else { throw outOfRange("an unsigned 32-bit integer") }
        return value
    }

    /// A number, which may have a fraction.
    package mutating func double() throws(JSONError) -> Double? {
        switch try peek() {
        case UInt8(ascii: "-"), UInt8(ascii: "0")...UInt8(ascii: "9"): return Double(String(decoding: try numberText(), as: UTF8.self))
        default:
            guard try null() else { throw mismatch("a number") }
            return nil
        }
    }

    package mutating func bool() throws(JSONError) -> Bool? {
        switch try peek() {
        case UInt8(ascii: "t"):
            try literal("true")
            return true
        case UInt8(ascii: "f"):
            try literal("false")
            return false
        default:
            guard try null() else { throw mismatch("true or false") }
            return nil
        }
    }

    package mutating func string() throws(JSONError) -> String? {
        guard let bytes = try stringBytes("a string") else { return nil }
        return String(decoding: bytes, as: UTF8.self)
    }

    package mutating func bytes() throws(JSONError) -> [UInt8]? {
        guard bytesAreText else { return try base64() }
        guard try peek() == UInt8(ascii: "{") else { return try stringBytes(#"text or {"base64":"…"}"#) }
        let start = position
        try open()
        var bytes: [UInt8]?
        while let name = try nextMember() {
            guard name == "base64", bytes == nil else { throw badValue(#"text or {"base64":"…"}"#, at: start) }
            bytes = try base64()
        }
        guard let bytes else { throw badValue(#"text or {"base64":"…"}"#, at: start) }
        return bytes
    }

    private mutating func base64() throws(JSONError) -> [UInt8]? {
        if try peek() == UInt8(ascii: "\""), let bytes = plainBase64() { return bytes }
        let start = position
        guard let text = try stringBytes("base64 text") else { return nil }
        guard let bytes = Base64.decode(text) else { throw badValue("base64 text", at: start) }
        return bytes
    }

    /// A name or a number. Nil for null and for "". An unknown name is an error, because the default in its place could invert a comparison.
    mutating func enumeration(_ names: NameTable) throws(JSONError) -> Int32? {
        switch try peek() {
        case UInt8(ascii: "n"):
            try literal("null")
            return nil
        case UInt8(ascii: "\""):
            let start: Int = position
            let name: String = String(decoding: try rawString(), as: UTF8.self)
            if name.isEmpty { return nil }
            if let number = Int32(name), names.name(of: number) != nil { return number }
            guard let value = names.value(of: name) else {
                throw badValue("one of " + names.allNames.joined(separator: ", "), at: start)
            }
            return value
        case UInt8(ascii: "-"), UInt8(ascii: "0")...UInt8(ascii: "9"):
            guard let number = try integer("an enumeration value"), let magnitude = Int64(exactly: number.magnitude),
                let value = Int32(exactly: number.isNegative ? -magnitude : magnitude)
            else { throw outOfRange("an enumeration value") }
            return value
        default: throw mismatch("an enumeration value")
        }
    }

    package mutating func read(list: inout [String]) throws(JSONError) {
        guard try beginList() else { return }
        while try nextElement() {
            guard let text = try string() else { throw missingElement() }
            list.append(text)
        }
    }

    /// The error for the null that was just read.
    func missingElement() -> JSONError { badValue("a value, not null", at: position - 4) }

    /// The error for the number that was just read.
    private func outOfRange(_ expected: String) -> JSONError { badValue(expected, at: numberStart) }

    private mutating func stringBytes(_ expected: String) throws(JSONError) -> [UInt8]? {
        if try null() { return nil }
        guard try peek() == UInt8(ascii: "\"") else { throw mismatch(expected) }
        return try rawString()
    }

    private mutating func integer(_ expected: String) throws(JSONError) -> ExactInteger? {
        let text: [UInt8]
        let first = try peek()
        numberStart = position
        switch first {
        case UInt8(ascii: "n"):
            try literal("null")
            return nil
        case UInt8(ascii: "\""): text = try rawString()
        case UInt8(ascii: "-"), UInt8(ascii: "0")...UInt8(ascii: "9"): text = try numberText()
        default: throw mismatch(expected)
        }
        guard let number = ExactInteger(text) else { throw outOfRange(expected) }
        return number
    }
}
