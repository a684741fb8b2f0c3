/// Keeps passwords out of messages, logs and the process list, for all programs.
package enum PasswordMask {
    package static let text = "xxxxx"

    /// The value of a flag or a variable, without the secret that its name or its form reveals.
    package static func apply(to value: String, named name: String) -> String {
        let name: String = name.lowercased()
        let isToken: Bool = name.hasPrefix("aws_") && name.hasSuffix("_token")
        if isToken || ["password", "passwd", "secret", "secret_access_key"].contains(where: name.hasSuffix) { return value.isEmpty ? "" : text }
        let isLogin: Bool = name == "u" || name.hasSuffix("user") || name.hasSuffix("username")
        return isLogin ? apply(toLogin: value) : apply(to: value, needsScheme: !name.hasSuffix("_proxy"))
    }

    /// A command line, word by word. The flags are known by their names alone, so that this needs no parser.
    package static func apply(toArguments words: [String]) -> [String] {
        var (flag, addsUser): (String, Bool) = ("", false)
        return words.enumerated().map { position, word in
            let earlier: String = flag
            let name: Substring = word.drop { $0 == "-" }.prefix { $0 != "=" }
            flag = word.hasPrefix("-") && name.endIndex == word.endIndex ? String(name) : ""
            addsUser = addsUser || word == "add" && words[..<position].contains("user")
            // A password may begin with a dash. `--no-password` has no value.
            let asValue: String = earlier.hasPrefix("no-") ? word : apply(to: word, named: earlier)
            guard asValue == word else {
                flag = ""
                return asValue
            }
            guard word.hasPrefix("-") else { return addsUser && earlier != "endpoints" ? apply(toLogin: word) : word }
            guard name.endIndex < word.endIndex else { return word }
            return word[...name.endIndex] + apply(to: String(word[name.endIndex...].dropFirst()), named: String(name))
        }
    }

    /// For `NAME=value`.
    package static func apply(toVariable line: String) -> String {
        guard let equals = line.utf8.firstIndex(of: UInt8(ascii: "=")) else { return line }
        let name: String = String(decoding: line.utf8[..<equals], as: UTF8.self)
        return name + "=" + apply(to: String(decoding: line.utf8[equals...].dropFirst(), as: UTF8.self), named: name)
    }

    /// For `name:password`.
    private static func apply(toLogin login: String) -> String {
        login.utf8.firstIndex(of: UInt8(ascii: ":")).map { String(decoding: login.utf8[...$0], as: UTF8.self) + text } ?? login
    }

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
