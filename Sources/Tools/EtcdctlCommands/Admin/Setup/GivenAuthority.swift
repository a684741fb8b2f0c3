import CommandLine
import EtcdBase
import EtcdNetwork
import EtcdSystem
import KeyTools
import MemberFlags

/// The CA of `init --ca` and `--ca-key`: one that another tool has made, or a copy of a cluster's `ca-keys.pem`.
struct GivenAuthority {
    let authorities: MachineAuthorities
    /// Of the cluster from which the copy is.
    private(set) var shared: SharedMachineSettings?

    /// With an empty `key`, the key is in the same file.
    init(_ path: String, key: String) throws(ExitError) {
        let text = try Self.read(path)
        if key.isEmpty, [String: String](labelledIn: text)["stage"] != nil {
            authorities = try withFiles { try MachineAuthorities(text: text, source: path) }
            shared = try usage { () throws(UsageError) in try SharedMachineSettings(text: text, source: path) }
            return
        }
        guard !key.isEmpty || text.contains("PRIVATE KEY") else { throw .arguments("\(path) has no key, so name the CA's key with --ca-key") }
        let keyText = key.isEmpty ? text : try Self.read(key)
        let keyPath = key.isEmpty ? path : key
        authorities = try withFiles {
            let files = (try CertificateFile(path, texts: [path: text]), try CertificateFile(keyPath, texts: [keyPath: keyText]))
            return MachineAuthorities(only: try KeyedCertificate(authority: files.0, key: files.1))
        }
    }

    private static func read(_ path: String) throws(ExitError) -> String {
        guard Files.stamp(path) != nil else {
            let note = ComposeEnvironment() == nil ? "" : ". With Docker Compose, give a path inside the current folder"
            throw .arguments("there is no file \(path)" + note)
        }
        let bytes = try withFiles { try Files.read(path, bytesMax: 1 << 20).array }
        do {
            // A password manager or a YAML file may have indented it.
            let lines = String(decoding: try TextEncoding.utf8(ofFile: bytes), as: UTF8.self).split(whereSeparator: \.isNewline)
            return lines.map { $0.withoutOuterWhitespace + "\n" }.joined()
        } catch { throw .arguments("\(path): \(error)") }
    }
}
