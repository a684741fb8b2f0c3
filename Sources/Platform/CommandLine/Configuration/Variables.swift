import EtcdBase
import EtcdSystem
import TextFormats

/// Environment variables, by name. As for etcd's flags, an empty one has no value.
package struct Variables {
    private var values: [String: String]

    package init(_ list: [(name: String, value: String)]) { values = Dictionary(list.map { ($0.name, $0.value) }) { $1 } }

    /// The variables of a file, as `--environment-file` reads it, take the place of these.
    package mutating func take(file path: String) throws(UsageError) { values.merge(try EnvironmentFile(path: path).variables) { $1 } }

    var list: [(name: String, value: String)] { names.map { ($0, values[$0] ?? "") } }
    /// Sorted, with those of empty variables.
    package var names: [String] { values.keys.ordered() }

    package subscript(name: String) -> String? {
        get { values[name].flatMap { $0.isEmpty ? nil : $0 } }
        set { values[name] = newValue }
    }

    /// Refuses a directory from the environment that contains `#` and does not exist. systemd passes `DIR="/data/"  # note` as `/data/# note`,
    /// so a program would start without its data.
    package static func checkDirectory(_ path: String, namedBy variable: String) throws(UsageError) {
        guard path.utf8.contains(UInt8(ascii: "#")), (try? Files.kind(path)) != .directory else { return }
        throw UsageError(
            "\(variable) selects the directory \(GoText.quote(path)), which does not exist. If the text from # on is a comment, put it on a line "
                + "of its own. If it belongs to the name, create the directory first", status: 2)
    }

    /// The value for which a variable such as `NAME_FILE` stands: the file without the line ends at its end.
    package static func contents(of path: String, namedBy variable: String) throws(UsageError) -> [UInt8] {
        var bytes: [UInt8]
        do throws(FileError) { bytes = try Files.read(path, bytesMax: 1 << 16).array } catch { throw UsageError("\(variable): \(error)") }
        while bytes.last == UInt8(ascii: "\n") || bytes.last == UInt8(ascii: "\r") { bytes.removeLast() }
        return bytes
    }

    /// The password that a member takes from the same file. It is refused if an editor shows another one, since either may be meant.
    package static func password(inFile path: String, namedBy origin: String) throws(UsageError) -> String {
        let bytes: [UInt8] = try contents(of: path, namedBy: origin)
        let text: String? = bytes.contains(0) ? nil : String(validating: bytes, as: UTF8.self)
        let isMarked: Bool = TextEncoding(of: bytes) != .utf8
        if let text, !isMarked, !text.contains(where: \.isNewline) { return text }
        let cause: String = isMarked ? "begins with a byte order mark" : text == nil ? "is not UTF-8 text" : "has more than one line"
        throw UsageError("\(path) (\(origin)) \(cause); save only the password in it, as one line of UTF-8 without such a mark", status: 2)
    }
}
