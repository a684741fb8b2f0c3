/// Keeps the passwords in URLs out of messages and out of the process list.
package enum PasswordMask {
    package static let text = "xxxxx"

    /// Replaces the password of each `scheme://user:password@host`. With `needsScheme` false, the scheme may be missing, as in a proxy's address.
    ///
    /// A password that is not encoded may have any character but a blank, so it reaches to the last `@` before the next URL.
    package static func apply(to message: String, needsScheme: Bool = true) -> String {
        let (at, colon) = (UInt8(ascii: "@"), UInt8(ascii: ":"))
        guard message.utf8.contains(at) else { return message }
        var bytes = Array(message.utf8)
        var passwords: [Range<Int>] = []
        for word in bytes.split(whereSeparator: { $0 <= UInt8(ascii: " ") }) {
            let marks = word.indices.filter { word[$0...].starts(with: "://".utf8) }
            let parts = zip([word.startIndex] + marks.map { $0 + 3 }, marks + [word.endIndex]).map { word[$0..<$1] }
            for part in parts.dropFirst(needsScheme ? 1 : 0) {
                guard let first = part.firstIndex(of: colon), let last = part.lastIndex(of: at), first + 1 < last else { continue }
                // `[user:password@]host` shows how to write a URL.
                if part[last...].starts(with: "@]".utf8) { continue }
                passwords.append(first + 1..<last)
            }
        }
        for password in passwords.reversed() { bytes.replaceSubrange(password, with: text.utf8) }
        return String(decoding: bytes, as: UTF8.self)
    }
}
