import CommandLine
import EtcdBase
import EtcdSystem
import MemberFlags

/// `/etc/default/etcd` or Compose's `.env`, to which `init` and `join` append.
///
/// A later assignment overrides an earlier one, and an empty value sets nothing. So no line of the user's has to be understood here.
struct VariablesFile {
    private let path: String
    /// With those of the file.
    private let variables: Variables

    init(_ path: String, _ variables: Variables) { (self.path, self.variables) = (path, variables) }

    /// Leaves the unit no way to found a cluster by itself. The user's other settings stay.
    func hand(over dataDirectory: String, clearing names: [String] = MachineSettings.ownVariables) throws {
        try append(clearing: names, setting: ["ETCD_DATA_DIR": dataDirectory, "ETCD_JOIN_WHEN_ADDED": "true"])
    }

    func append(clearing names: [String], setting wanted: [String: String] = [:]) throws {
        let lines = (names + wanted.keys).filter { variables[$0] != wanted[$0] }.ordered().map { "\($0)=\(Self.quoted(wanted[$0] ?? ""))\n" }
        guard !lines.isEmpty else { return }
        let text = "\n# Added by etcd-admin. The member's name, addresses and certificates are in its data directory.\n" + lines.joined()
        let output = try FileDescriptor(path, .write)
        try output.write(Bytes(text).span, at: output.size())
        try output.sync()
    }

    private static func quoted(_ text: String) -> String {
        text.allSatisfy { $0.isLetter || $0.isNumber || "/._-".contains($0) }
            ? text : "\"" + text.map { "\"\\`$".contains($0) ? "\\\($0)" : "\($0)" }.joined() + "\""
    }
}
