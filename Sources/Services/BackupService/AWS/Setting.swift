import EtcdBase
import EtcdSystem
import TextFormats

/// A value with the flag, the variable or the line that it came from.
struct Setting: Equatable, Sendable {
    var text: String
    var origin: String

    init(_ text: String, from origin: String) {
        self.text = text
        self.origin = origin
    }

    /// Quotes the value, so it is not for secrets.
    func mistake(_ reason: String) -> BackupFailure { BackupFailure(.storage, "\(origin) is \(GoText.quote(text)): \(reason)\(Self.hint(text))") }

    /// In lower case.
    func choice(of allowed: String...) throws(BackupFailure) -> String {
        guard allowed.contains(text.lowercased()) else { throw mistake("must be one of \(allowed.joined(separator: ", "))") }
        return text.lowercased()
    }

    func webAddress() throws(BackupFailure) -> WebAddress {
        guard !text.drop(while: { $0 != "/" }).dropFirst(2).prefix(while: { $0 != "/" }).contains("@") else {
            throw BackupFailure(.storage, "\(origin) has a user name in its URL; remove it")
        }
        guard !text.contains(where: \.isNewline), Self.hint(text).isEmpty else { throw mistake("must be a URL") }
        do throws(TransportURLError) { return try WebAddress(text) } catch { throw mistake("\(error)") }
    }

    /// Of the file that this setting names.
    func fileContents() throws(BackupFailure) -> String {
        do throws(FileError) { return try Files.read(text, bytesMax: 1 << 20).string } catch {
            throw mistake("the file cannot be read (\(error.reason))")
        }
    }

    /// As in botocore, every other word means false.
    var isTrue: Bool { text.lowercased() == "true" }

    /// For the end of a message about a value that was refused. Variables and secrets keep quotes and trailing comments.
    static func hint(_ text: String) -> String {
        if text.hasPrefix("\"") || text.hasPrefix("'") { return "; the quotes count as part of the value, so remove them" }
        let hasComment = text.split(whereSeparator: \.isWhitespace).dropFirst().contains { $0.hasPrefix("#") || $0.hasPrefix(";") }
        return hasComment ? "; a comment is treated as part of the value unless it has a line of its own" : ""
    }
}

extension String {
    /// Printable ASCII without spaces, which is safe in a header field.
    var isOneWord: Bool { !isEmpty && utf8.allSatisfy { $0 > 0x20 && $0 < 0x7F } }
}
