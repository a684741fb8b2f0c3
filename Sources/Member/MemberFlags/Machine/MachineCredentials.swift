import CommandLine
import EtcdBase
import EtcdNetwork
import EtcdSystem

/// The folder `credentials` in a data directory, which `etcd-admin init` or `join` has made (docs/reference/machines-details.md).
///
/// It lies beside `member`, so no restore changes it. After its creation only the member writes there.
package struct MachineCredentials: Sendable, Equatable {
    package let path: String
    package let settings: MachineSettings

    /// The common name of a member's certificate begins with this, so that it is not taken for a user's name.
    package static let memberPrefix: String = "etcd member "
    private static let certificateSeconds: Int = 365 * 86_400

    package static func path(in dataDirectory: String) -> String { dataDirectory + "/credentials" }

    private var settingsFile: String { path + "/settings" }
    private var membersFile: String { path + "/members" }
    private var keysFile: String { path + "/ca-keys.pem" }
    package var authoritiesFile: String { path + "/ca.pem" }
    package var memberFile: String { path + "/member.pem" }
    /// With this certificate, the machine's tools log in as root.
    package var rootFile: String { path + "/root.pem" }
    /// Exists from `init` until the member has first served. It holds root's password, if there is one.
    package var foundingFile: String { path + "/founding" }

    /// Nil if the data directory has no such folder.
    package init?(in dataDirectory: String) throws(UsageError) {
        path = Self.path(in: dataDirectory)
        let file: String = path + "/settings"
        guard Files.stamp(file) != nil else { return nil }
        let text: String
        do throws(FileError) { text = try Files.read(file, bytesMax: 1 << 16).string } catch { throw UsageError("\(error)") }
        settings = try MachineSettings(text: text, source: file)
    }

    /// Fills a new folder.
    package init(at path: String, _ settings: MachineSettings, _ authorities: MachineAuthorities, members: [EtcdConfiguration.Member]) throws {
        (self.path, self.settings) = (path, settings)
        try Files.makeDirectories(path)
        try write(settings.text, to: settingsFile)
        try store(members)
        try store(authorities)
    }

    private func write(_ text: String, to file: String) throws(FileError) {
        if (try? Files.read(file).string) != text { try Files.replace(file, with: Bytes(text)) }
    }

    package func noteFounding(rootPassword: String) throws(FileError) { try write(rootPassword, to: foundingFile) }

    // MARK: Members

    /// As this member has last known them. With them, a machine that has lost its data still finds its cluster.
    package var members: [EtcdConfiguration.Member] {
        let fields: [String: String] = .init(labelledIn: (try? Files.read(membersFile, bytesMax: 1 << 20).string) ?? "")
        var urls: [String: TransportURL] = fields.compactMapValues { try? TransportURL($0) }.filter { $0.value != settings.peerURL }
        urls[settings.name] = settings.peerURL
        return urls.ordered { $0.key < $1.key }.map { EtcdConfiguration.Member(name: $0.key, peerURLs: [$0.value]) }
    }

    package func store(_ members: [EtcdConfiguration.Member]) throws(FileError) {
        let named: [EtcdConfiguration.Member] = members.filter { MachineSettings.isName($0.name) && !$0.peerURLs.isEmpty }
        try write(named.map { "\($0.name): \($0.peerURLs[0].text)\n" }.ordered().joined(), to: membersFile)
    }

    // MARK: Certificates

    package func authorities() throws -> MachineAuthorities {
        try MachineAuthorities(text: Files.read(keysFile, bytesMax: 1 << 20).string, source: keysFile)
    }

    package func store(_ authorities: MachineAuthorities) throws {
        try write(authorities.text, to: keysFile)
        try renew()
    }

    /// Changes whenever one of the files with certificates does.
    package var stamps: [Files.Stamp?] { [keysFile, authoritiesFile, memberFile, rootFile].map(Files.stamp) }

    /// Replaces each certificate that is missing, damaged, of another CA or about to expire. Returns the files that it has replaced.
    @discardableResult
    package func renew() throws -> [String] {
        let authorities: MachineAuthorities = try authorities()
        try write(authorities.certificatesText, to: authoritiesFile)
        let wanted: [(file: String, name: String, hosts: [String])] = [
            (memberFile, Self.memberPrefix + settings.name, [settings.address, "127.0.0.1", "localhost"]), (rootFile, "root", []),
        ]
        let due: [(file: String, name: String, hosts: [String])] = wanted.filter { file, _, hosts in
            guard let present = try? KeyedCertificate.all(in: Files.read(file).string, source: file).first else { return true }
            let isCurrent: Bool = present.secondsLeft > CertificateAuthority.renewalDays * 86_400 && present.isSigned(by: authorities.signer)
            // A longer validity shows that the clock was ahead, so the certificate may not be valid yet.
            return !isCurrent || present.secondsLeft > Self.certificateSeconds + 3600 || Set(present.owner.hosts) != Set(hosts)
        }
        for (file, name, hosts) in due {
            try write(authorities.signer.issue(name: name, hosts: hosts, seconds: Self.certificateSeconds).text, to: file)
        }
        return due.map(\.file)
    }

    /// For connections to the peer ports of the other members.
    package var peerTLS: TLSSettings {
        var settings: TLSSettings = .init()
        (settings.identity, settings.authoritiesFile) = (.init(certificateFile: memberFile, keyFile: memberFile), authoritiesFile)
        return settings
    }
}
