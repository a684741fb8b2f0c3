import CommandLine
import EtcdBase
import EtcdNetwork
import EtcdSystem

/// What `etcd-admin invite` writes and `etcd-admin join` reads: the members' addresses, the CA's certificate, and a certificate with its key.
package struct Invitation: Sendable {
    /// What the certificate permits. It is written in the certificate's subject and hosts, so the CA's signature covers it.
    package struct Terms: Sendable, Equatable {
        package var member: MachineSettings
        package let cluster: ClusterID
        /// The member at the same address that has lost its data, or zero.
        package let replaced: MemberID
        /// In seconds since 1970.
        package let issuedAt: Int64

        package init(_ member: MachineSettings, cluster: ClusterID, replaced: MemberID) {
            (self.member, self.cluster, self.replaced, issuedAt) = (member, cluster, replaced, Clock.wallNanoseconds / 1_000_000_000)
        }

        /// Nil if the certificate is no invitation.
        package init?(_ owner: CertificateOwner) {
            let words: [Substring] = owner.unit.split(separator: " ")
            guard Invitation.isInvitation(owner), words.count == 3, let cluster = UInt64(words[0], radix: 16),
                let replaced = UInt64(words[1], radix: 16), let address = owner.hosts.first,
                let member = try? MachineSettings(name: String(owner.commonName.dropFirst(Invitation.prefix.count)), address: address)
            else { return nil }
            (self.member, self.cluster, self.replaced) = (member, ClusterID(cluster), MemberID(replaced))
            self.member.staysLearner = words[2] == "learner"
            issuedAt = owner.notAfter - Int64(Invitation.seconds)
        }
    }

    package let terms: Terms
    package let peerURLs: [TransportURL]
    private let authority: String
    private let certificate: KeyedCertificate

    package static let seconds: Int = 3600
    private static let prefix: String = "etcd invitation "

    package static func isInvitation(_ owner: CertificateOwner) -> Bool { owner.commonName.hasPrefix(prefix) }

    package init(_ terms: Terms, peerURLs: [TransportURL], by signer: KeyedCertificate) throws(TLSError) {
        let member: MachineSettings = terms.member
        (self.terms, self.peerURLs, authority) = (terms, peerURLs, signer.certificateText)
        // A connection to any loopback address comes from 127.0.0.1.
        certificate = try signer.issue(
            name: Self.prefix + member.name, unit: "\(terms.cluster.hex) \(terms.replaced.hex) \(member.staysLearner ? "learner" : "voter")",
            hosts: [member.address] + (member.isLoopback ? ["127.0.0.1"] : []), until: terms.issuedAt + Int64(Self.seconds))
    }

    /// `source` names the text in errors.
    package init(text: String, source: String) throws(UsageError) {
        // A mail or a YAML file may have indented it.
        let lines: String = text.split(whereSeparator: \.isNewline).map(\.withoutOuterWhitespace).joined(separator: "\n")
        let found: [KeyedCertificate] = (try? KeyedCertificate.all(in: lines, source: source)) ?? []
        guard found.count < 2 else { throw UsageError("\(source) has several invitations or keys; save one invitation in a file of its own") }
        let authority: PEMSection? = PEMSection.all(in: Array(lines.utf8)).first { $0.label == "CERTIFICATE" }
        guard let certificate = found.first, var terms = Terms(certificate.owner), let authority, authority.text != certificate.certificateText,
            let urls = try? TransportURL.list([String: String](labelledIn: lines)["members"] ?? ""), !urls.isEmpty, urls.allSatisfy(\.isTLS)
        else {
            throw UsageError(
                "\(source) is no complete invitation. On a member's machine, `etcd-admin invite NAME ADDRESS` writes one to the file NAME.invitation. "
                    + "For a pipe, Compose or ssh to pass it on, that command needs --print")
        }
        terms.member.shared = try SharedMachineSettings(text: lines, source: source)
        (self.terms, peerURLs, self.authority, self.certificate) = (terms, urls, authority.text, certificate)
    }

    package var isExpired: Bool { certificate.secondsLeft <= 0 }
    package var expiry: String { WallTime.shortest(certificate.owner.notAfter * 1_000_000_000) }

    package var text: String {
        """
        An invitation for \(terms.member.name) at \(terms.member.address). Keep it secret. It is valid until \(expiry).
        members: \(peerURLs.map(\.text).joined(separator: ","))
        \(terms.member.shared.text)\(authority)\(certificate.text)
        """
    }

    /// For the connection that fetches the rest.
    package var tls: TLSSettings {
        var settings: TLSSettings = .init()
        (settings.identity, settings.authoritiesFile) = (.init(certificateFile: "the invitation", keyFile: "the invitation"), "the invitation's CA")
        settings.texts = ["the invitation": certificate.text, "the invitation's CA": authority]
        return settings
    }
}
