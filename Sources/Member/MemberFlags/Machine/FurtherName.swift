import CommandLine
import EtcdSystem
import TextFormats

/// A further host by which clients reach a cluster. `HOST` is in every member's certificate. `MEMBER=ADDRESS` is in that member's certificate, and
/// the member also listens there.
package struct FurtherName: Sendable, Hashable {
    package let host: String
    /// Nil: all members.
    package let member: String?

    package static let countMax: Int = 100

    package init(_ text: String) throws(UsageError) {
        let parts = text.withoutOuterWhitespace.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
        member = parts.count == 2 ? parts[0] : nil
        let given = parts.last ?? ""
        let wildcard = given.hasPrefix("*.") ? "*." : ""
        // A name in a certificate has no dot at its end.
        let found = MachineSettings.host(String(given.dropFirst(wildcard.count).dropLast(given.hasSuffix(".") ? 1 : 0)))
        let isNumeric = found.flatMap { SocketAddress(numericHost: $0, port: 0) } != nil
        guard let found, !found.hasSuffix("."), wildcard.isEmpty || !isNumeric, member.map({ MachineSettings.isName($0) && isNumeric }) ?? true else {
            throw UsageError(
                "\(GoText.quote(text)) cannot be a name of the cluster: give a host name or an IP address without a scheme or a port, "
                    + "or MEMBER=IP for a further address of one member")
        }
        host = wildcard + found
    }

    /// From words that spaces separate.
    package static func list(_ text: String) throws(UsageError) -> [FurtherName] {
        try text.split(separator: " ").map { word throws(UsageError) in try FurtherName(String(word)) }
    }

    package var text: String { (member.map { $0 + "=" } ?? "") + host }
}

extension [FurtherName] {
    package var text: String { map(\.text).joined(separator: " ") }
}
