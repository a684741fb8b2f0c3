import CommandLine
import EtcdBase
import EtcdSystem

/// The password of `ETCD_ROOT_PASSWORD` or `ETCD_ROOT_PASSWORD_FILE`. It is no flag, because every user of a machine can read command lines.
///
/// It counts beside a configuration file too. Its description does not show it.
package struct RootPassword: Sendable, Equatable, CustomStringConvertible {
    package let bytes: [UInt8]
    /// The variable, and the file if it names one.
    package let origin: String

    static let variable = "ETCD_ROOT_PASSWORD"
    static let fileVariable = variable + "_FILE"

    package var description: String { origin }

    /// For a member that always demands a login. After the founding, only a restored snapshot can lack root's password. Root then gets a random
    /// one, and logs in with its certificate.
    package init?(_ credentials: MachineCredentials) {
        guard !credentials.settings.isInsecure else { return nil }
        let first: [UInt8] = (try? Files.read(credentials.foundingFile, bytesMax: 1 << 16).array) ?? []
        (bytes, origin) = (first.isEmpty ? Array(Self.random().utf8) : first, credentials.path)
    }

    /// 160 random bits, as text that needs no quotes.
    package static func random() -> String { Entropy.bytes(32).map { String($0 % 32, radix: 32) }.joined() }

    /// Nil if neither variable has a value. The file wins, as in the bitnami image.
    init?(_ variables: Variables) throws(UsageError) {
        if let path = variables[Self.fileVariable] {
            origin = "\(path) (\(Self.fileVariable))"
            bytes = try Variables.contents(of: path, namedBy: Self.fileVariable)
            guard !bytes.isEmpty else { throw UsageError("\(origin) is empty: write the password of root into it, or unset the variable") }
        } else if let text = variables[Self.variable] {
            origin = Self.variable
            bytes = Array(text.utf8)
        } else {
            return nil
        }
    }
}
