import CommandLine
import EtcdBase
import EtcdNetwork
import EtcdSystem

/// The folder `credentials` in a data directory, which `etcd-admin init` or `join` has made (docs/reference/machines-details.md).
///
/// It lies beside `member`, so no restore changes it. After its creation, only the member and `etcd-admin move` write there.
package struct MachineCredentials: Sendable, Equatable {
    package let path: String
    package private(set) var settings: MachineSettings
    /// The hosts of the URLs that the running member advertises. The user's own settings may add some.
    var advertisedHosts: [String] = []

    /// The common name of a member's certificate begins with this, so that it is not taken for a user's name.
    package static let memberPrefix: String = "etcd member "
    /// The organizational unit of the certificates that `etcd-admin` issues to users.
    package static let unitOfUsers: String = "etcd user"
    private static let certificateSeconds: Int64 = 365 * 86_400

    package static func path(in dataDirectory: String) -> String { dataDirectory + "/credentials" }

    private var settingsFile: String { path + "/settings" }
    private var membersFile: String { path + "/members" }
    private var movesFile: String { path + "/moves" }
    package var keysFile: String { path + "/ca-keys.pem" }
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

    private func write(_ text: String, to file: String, prepare: (String) throws(FileError) -> Void = { _ in }) throws(FileError) {
        if (try? Files.read(file).string) != text { try Files.replace(file, with: Bytes(text), prepare: prepare) }
    }

    package func noteFounding(rootPassword: String) throws(FileError) { try write(rootPassword, to: foundingFile) }

    // MARK: Members

    private var storedMembers: [String: TransportURL] {
        [String: String](labelledIn: (try? Files.read(membersFile, bytesMax: 1 << 20).string) ?? "").compactMapValues { try? TransportURL($0) }
    }

    /// The URL that a member has by `moves`. Nil if it has not moved. A log may lack a member's name, which is then empty.
    package func movedURL(ofMember name: String, at url: TransportURL) -> TransportURL? {
        (name.isEmpty ? storedMembers.first { $0.value == url }?.key : name).flatMap { moves[$0] }.map(url.at)
    }

    /// As this member has last known them. With them, a machine that has lost its data still finds its cluster.
    package var members: [EtcdConfiguration.Member] {
        var urls = storedMembers
        for (name, address) in moves { urls[name] = urls[name]?.at(address) }
        urls = urls.filter { $0.value != settings.peerURL }
        urls[settings.name] = settings.peerURL
        return urls.ordered { $0.key < $1.key }.map { EtcdConfiguration.Member(name: $0.key, peerURLs: [$0.value]) }
    }

    package func store(_ members: [EtcdConfiguration.Member]) throws(FileError) {
        let named: [EtcdConfiguration.Member] = members.filter { MachineSettings.isName($0.name) && !$0.peerURLs.isEmpty }
        try write(named.map { "\($0.name): \($0.peerURLs[0].text)\n" }.ordered().joined(), to: membersFile)
    }

    /// The new addresses of members, by their names, until the cluster has stored them.
    package var moves: [String: String] {
        guard Files.stamp(movesFile) != nil else { return [:] }
        return [String: String](labelledIn: (try? Files.read(movesFile, bytesMax: 1 << 20).string) ?? "").compactMapValues(MachineSettings.host)
    }

    /// With `prepare`, a tool gives the new file to the member's user.
    package func store(moves: [String: String], prepare: (String) throws(FileError) -> Void = { _ in }) throws(FileError) {
        guard !moves.isEmpty else { return try Files.removeTree(movesFile) }
        try write(moves.map { "\($0): \($1)\n" }.ordered().joined(), to: movesFile, prepare: prepare)
    }

    /// A running member starts again if its address is another one.
    package func store(_ moved: MachineSettings, prepare: (String) throws(FileError) -> Void) throws(FileError) {
        try write(moved.text, to: settingsFile, prepare: prepare)
    }

    // MARK: Certificates

    package func authorities() throws -> MachineAuthorities {
        try MachineAuthorities(text: Files.read(keysFile, bytesMax: 1 << 20).string, source: keysFile)
    }

    package func store(_ authorities: MachineAuthorities) throws {
        try write(settings.shared.text + authorities.text, to: keysFile)
        try renew()
    }

    /// Changes whenever the settings or one of the files with certificates do.
    package var stamps: [Files.Stamp?] { [settingsFile, keysFile, authoritiesFile, memberFile, rootFile].map(Files.stamp) }

    private func hosts(_ authorities: MachineAuthorities) -> [String] {
        let further = authorities.names.filter { $0.member ?? settings.name == settings.name }.map(\.host)
        let own = [settings.address, settings.boundAddress.hostText] + settings.clientURLs.map(\.host) + advertisedHosts
        return own.compactMap(MachineSettings.host) + ["127.0.0.1", "localhost"] + settings.keptHosts + further
    }

    /// Why the others would reject the certificate that this member would get, for example because the CA restricts names. Nil if they would not.
    package func fault(ofCertificateBy authorities: MachineAuthorities) throws(TLSError) -> String? {
        let file = try CertificateFile("trial", texts: ["trial": trialCertificate(by: authorities).text])
        return try authorities.signer.fault(ofMember: file).map { "the CA cannot sign a valid certificate for \(settings.name): \($0)" }
    }

    /// A member's certificate that is not stored.
    private func trialCertificate(by authorities: MachineAuthorities) throws(TLSError) -> KeyedCertificate {
        let end = Clock.wallNanoseconds / 1_000_000_000 + 3600
        return try authorities.signer.issue(name: Self.memberPrefix + settings.name, hosts: hosts(authorities), until: end)
    }

    /// Replaces each certificate that is missing, damaged, of another CA, for other hosts or about to expire. Returns the files that it has replaced.
    @discardableResult
    package func renew() throws -> [String] {
        let authorities = try authorities()
        // The user may have edited the settings, of which this file has a copy.
        try write(settings.shared.text + authorities.text, to: keysFile)
        try write(authorities.certificatesText, to: authoritiesFile)
        let (signer, now) = (authorities.signer, Clock.wallNanoseconds / 1_000_000_000)
        func renews(_ file: String, name: String, unit: String?, hosts: [String], links: [AuthorityLink]) throws -> Bool {
            var certificate = try? KeyedCertificate.all(in: Files.read(file).string, source: file).first
            let owner = certificate?.owner
            let isInTime = owner.map { $0.notBefore <= now && $0.notAfter - now > CertificateAuthority.renewalDays * 86_400 } ?? false
            let isDue = !isInTime || certificate?.isSigned(by: signer) != true || Set(owner?.hosts ?? []) != Set(hosts)
            // If a certificate is not valid yet, the clock is wrong now or was wrong then. Its successor is valid by both clocks.
            let end = max(now + Self.certificateSeconds, owner.flatMap { $0.notBefore > now ? $0.notAfter : nil } ?? 0)
            if isDue { certificate = try signer.issue(name: name, unit: unit, hosts: hosts, until: end) }
            try write((certificate?.text ?? "") + links.map(\.text).joined(), to: file)
            return isDue
        }
        let links = authorities.links(from: signer)
        let isMemberNew = try renews(memberFile, name: Self.memberPrefix + settings.name, unit: nil, hosts: hosts(authorities), links: links)
        let isRootNew = try renews(rootFile, name: "root", unit: Self.unitOfUsers, hosts: [], links: [])
        return (isMemberNew ? [memberFile] : []) + (isRootNew ? [rootFile] : [])
    }

    /// For the tools' connections to the peer ports. After a move, the stored certificate has the old address until the member starts.
    package var peerTLS: TLSSettings {
        var tls = TLSSettings()
        (tls.identity, tls.authoritiesFile) = (.init(certificateFile: memberFile, keyFile: memberFile), authoritiesFile)
        let stored = (try? CertificateOwner(CertificateFile(memberFile).leaf()).hosts) ?? []
        let own = [settings.address, settings.boundAddress.hostText].compactMap(MachineSettings.host)
        if !own.allSatisfy(stored.contains) { tls.texts[memberFile] = try? trialCertificate(by: authorities()).text }
        return tls
    }

    /// As they will be when `moved` is stored.
    package func with(_ moved: MachineSettings) -> MachineCredentials {
        var changed = self
        changed.settings = moved
        return changed
    }
}
