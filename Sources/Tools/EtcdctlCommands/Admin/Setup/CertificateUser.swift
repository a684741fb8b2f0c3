import Auth
import EtcdBase
import EtcdNetwork
import EtcdSystem
import MemberFlags

/// The user of one certificate from `add-application`, named APPLICATION.CA-ID.RANDOM. The name is the only record of that certificate.
struct CertificateUser {
    let name: String
    let application: String
    /// The `KeyedCertificate.id` of the signer.
    let authorityID: String

    /// With the two suffixes, the name fits into the 64 characters of a certificate's common name.
    static let applicationLengthMax: Int = 64 - CertificateUserName.suffixCount

    init(_ application: String, signedBy authority: KeyedCertificate) {
        (self.application, authorityID) = (application, authority.id)
        name = "\(application).\(authority.id).\(Hex.text(Entropy.bytes(4)))"
    }

    /// Nil for any other user.
    init?(_ name: String) {
        guard MachineSettings.isName(name), CertificateUserName.hasForm(Array(name.utf8)) else { return nil }
        let parts = name.split(separator: ".", omittingEmptySubsequences: false)
        (self.name, application, authorityID) = (name, parts.dropLast(2).joined(separator: "."), String(parts[parts.count - 2]))
    }
}
