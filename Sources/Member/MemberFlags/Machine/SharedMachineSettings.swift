import CommandLine
import TextFormats

/// The settings that `init` chooses for a whole cluster. A machine that joins receives them, and `ca-keys.pem` has a copy for `init --ca`.
package struct SharedMachineSettings: Sendable, Equatable {
    package private(set) var clientPort: UInt16 = 2379
    package private(set) var peerPort: UInt16 = 2380
    /// A client without a certificate is rejected.
    package var demandsCertificate: Bool = false
    /// Only the certificates that `etcd-admin` has issued name a user, because no certificate did before the adoption.
    package var ignoresForeignLogins: Bool = false
    /// The variables in which the adopted member had revocation lists. Every member needs them.
    package var revocationVariables: [String] = []
    /// Without a retention, old revisions fill the quota.
    package var compactionRetention: String = "1h"
    package var compactionMode: String = "periodic"

    package init() {}

    /// `origin` names the text in errors.
    package mutating func setPorts(_ text: String, origin: String) throws(UsageError) {
        let ports = text.split(separator: ",", omittingEmptySubsequences: false).map { UInt16($0.withoutOuterWhitespace) ?? 0 }
        guard ports.count == 2, !ports.contains(0), ports[0] != ports[1] else {
            throw UsageError("\(origin) is \(GoText.quote(text)): give two different ports, for clients and for members, as in 2379,2380")
        }
        (clientPort, peerPort) = (ports[0], ports[1])
    }

    /// From the labelled lines of `text`. Those with the default value are missing there.
    package init(text: String, source: String) throws(UsageError) {
        let fields = [String: String](labelledIn: text)
        func isOn(_ label: String) throws(UsageError) -> Bool {
            guard let value = Bool(fields[label] ?? "false") else { throw UsageError("\(source): the line \"\(label)\" needs true or false") }
            return value
        }
        if let ports = fields["ports"] { try setPorts(ports, origin: "\(source): the line \"ports\"") }
        (demandsCertificate, ignoresForeignLogins) = (try isOn("demands-certificate"), try isOn("ignores-foreign-logins"))
        revocationVariables = (fields["revocation-lists"] ?? "").split(separator: " ").map(String.init)
        compactionRetention = fields["auto-compaction-retention"] ?? compactionRetention
        compactionMode = fields["auto-compaction-mode"] ?? compactionMode
    }

    private var lines: [String] {
        [
            "ports: \(clientPort),\(peerPort)", "demands-certificate: \(demandsCertificate)", "ignores-foreign-logins: \(ignoresForeignLogins)",
            "revocation-lists: \(revocationVariables.joined(separator: " "))", "auto-compaction-retention: \(compactionRetention)",
            "auto-compaction-mode: \(compactionMode)",
        ]
    }

    package var text: String { zip(lines, SharedMachineSettings().lines).filter { $0 != $1 }.map { $0.0 + "\n" }.joined() }
}
