import EtcdBase
import EtcdHTTP
import StoreV2

/// The path of a request under `/v2/`, decoded: `%2F` separates like a slash.
package struct RequestPath: Equatable {
    /// In its clean form, and without a slash at the end.
    package var text: String

    /// Why a request goes no further than its path.
    package struct Refusal: Error {
        package var answer: PlainAnswer
    }

    /// Throws the redirect to the clean path, if the path has empty parts, `.` or `..` (v2.md §1).
    package init(_ target: String) throws(Refusal) {
        let bytes = Array(target.utf8)
        let end = bytes.firstIndex(of: UInt8(ascii: "?")) ?? bytes.endIndex
        let path: String
        do throws(PercentEncoding.Fault) {
            let decoded = try PercentEncoding.decoded(strictly: bytes[..<end], plusIsBlank: false)
            // Different bytes that are no text would become the same key.
            guard let text = String(validating: decoded, as: UTF8.self) else {
                throw PercentEncoding.Fault(escape: String(decoding: bytes[..<end], as: UTF8.self))
            }
            path = text
        } catch {
            throw Refusal(
                answer: PlainAnswer(
                    status: 400, headers: [("Content-Type", "text/plain; charset=utf-8")],
                    body: Bytes("400 Bad Request: the path has \"\(error.escape)\", which is no percent-encoded UTF-8\n")))
        }
        text = Self.clean(path)
        let hasSlash = path.utf8.last == UInt8(ascii: "/") && text != "/"
        guard path == (hasSlash ? text + "/" : text) else {
            // What Go keeps in a path.
            let location =
                PercentEncoding.encoded(hasSlash ? text + "/" : text, keeping: "-_.~$&+,/:;=@") + String(decoding: bytes[end...], as: UTF8.self)
            throw Refusal(answer: Self.redirect(to: location))
        }
    }

    private static func redirect(to location: String) -> PlainAnswer {
        PlainAnswer(
            status: 301, headers: [("Content-Type", "text/html; charset=utf-8"), ("Location", location)],
            body: Bytes("<a href=\"\(location.replacing("&", with: "&amp;"))\">Moved Permanently</a>.\n\n"))
    }

    /// Without empty parts, `.`, and what a `..` takes back.
    static func clean(_ path: String) -> String { String(decoding: V2Path(path).text, as: UTF8.self) }

    /// What follows `prefix`, a whole part of the path: empty, or from its slash on. Nil if the path does not begin so.
    package func remainder(after prefix: String) -> String? {
        // By bytes: to a String, a slash and the accent that follows it are one character, and no slash.
        guard text.utf8.starts(with: prefix.utf8) else { return nil }
        let rest = text.utf8.dropFirst(prefix.utf8.count)
        return rest.isEmpty || rest.first == UInt8(ascii: "/") ? String(decoding: Array(rest), as: UTF8.self) : nil
    }
}
