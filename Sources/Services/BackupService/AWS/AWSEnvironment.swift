import EtcdBase
import EtcdSystem
import Glibc

/// The environment variables, as Amazon's tools read them.
struct AWSEnvironment: Sendable {
    private let values: [String: String]

    init(_ variables: [(name: String, value: String)]) { values = Dictionary(variables.map { ($0.name, $0.value) }) { first, _ in first } }

    /// An empty variable counts as unset. A line break at the end, which Kubernetes secrets and files from Windows bring along, is dropped.
    subscript(name: String) -> Setting? {
        var text = values[name] ?? ""
        while text.last?.isNewline == true { text.removeLast() }
        return text.isEmpty ? nil : Setting(text, from: name)
    }

    /// Replaces `$NAME`, `${NAME}` and a leading `~` or `~user`. What is unknown stays as it is.
    func expanded(_ path: String) -> String {
        var result = ""
        var rest = path[...]
        while let character = rest.popFirst() {
            let isBraced = rest.first == "{"
            let name = isBraced ? rest.dropFirst().prefix { $0 != "}" } : rest.prefix { $0.isLetter || $0.isNumber || $0 == "_" }
            if character == "$", let value = values[String(name)] {
                result += value
                rest = rest.dropFirst(name.count + (isBraced ? 2 : 0))
            } else {
                result.append(character)
            }
        }
        guard result.hasPrefix("~") else { return result }
        let user = result.dropFirst().prefix { $0 != "/" }
        guard let home = (user.isEmpty ? self["HOME"]?.text : nil) ?? Self.home(of: user) else { return result }
        return (home == "/" ? "" : home) + result.dropFirst(1 + user.count)
    }

    /// Of this process's user if the name is empty: systemd sets no HOME for a unit without `User=`. A static program cannot use `getpwnam`.
    private static func home(of user: Substring) -> String? {
        let lines = (try? Files.readStream("/etc/passwd")).map { String(decoding: $0, as: UTF8.self).split(separator: "\n") } ?? []
        let accounts = lines.map { $0.split(separator: ":", omittingEmptySubsequences: false) }.filter { $0.count > 5 }
        return accounts.first { user.isEmpty ? $0[2] == String(getuid()) : $0[0] == user }.map { String($0[5]) }
    }
}
