import EtcdBase
import Glibc
import TextFormats

/// The release of etcd whose output `etcdctl` and `etcdutl` print. Scripts count columns, and the releases differ in them.
package enum OutputVersion: String, CaseIterable, Comparable, Sendable {
    case v35 = "3.5"
    case v36 = "3.6"
    case v37 = "3.7"

    package static let variable = "ETCDCTL_OUTPUT_VERSION"

    /// Requires `check` to have been called.
    package static let current = OutputVersion(setting: setting) ?? .v35

    /// Ends the program if the variable names no release: a script would read the wrong columns.
    package static func check() {
        guard OutputVersion(setting: setting) == nil else { return }
        let known = allCases.map(\.rawValue).joined(separator: ", ")
        StandardStreams.errorLine("Error: invalid value \(GoText.quote(setting)) for \(variable): expected one of \(known)")
        exit(1)
    }

    private static var setting: String { ProcessEnvironment.all.last { $0.name == variable }?.value ?? "" }

    /// Also as releases are named elsewhere: `3.6.4`, `v3.6.4`. An empty text sets nothing.
    private init?(setting: String) {
        let text = setting.withoutOuterWhitespace
        let parts = text.dropFirst(text.first == "v" ? 1 : 0).split(separator: ".", omittingEmptySubsequences: false)
        guard parts.count <= 3, parts.dropFirst(2).allSatisfy({ UInt($0) != nil }) else { return nil }
        self.init(rawValue: text.isEmpty ? Self.v35.rawValue : parts.prefix(2).joined(separator: "."))
    }

    package static func < (one: Self, other: Self) -> Bool { one.rawValue < other.rawValue }

    package var release: String { rawValue + ".0" }
    package var helpStyle: HelpStyle { .sections(version: release, apiVersion: rawValue) }
    package var tableStyle: TextTable.Style { self >= .v37 ? .etcdBoxed : .etcd }

    /// What the command `version` prints.
    package func versionText(of program: String) -> String { "\(program) version: \(release)\nAPI version: \(rawValue)\n" }
}
