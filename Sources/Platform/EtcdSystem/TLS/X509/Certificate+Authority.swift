import EtcdBase

/// What a program that issues certificates needs to know about a CA.
extension Certificate {
    /// Eight hexadecimal digits that follow from the public key.
    package var keyFingerprint: String { Hex.text(Array(Crypto.digest("SHA256", Array(encodedKey)).prefix(4))) }

    /// How many further CAs may stand between this one and a leaf. Nil if there is no limit.
    package var intermediatesMax: Int? { extensions.intermediatesMax }

    package var isSelfSigned: Bool { isSelfIssued && isSigned(by: self) }
    package var subjectText: String { TLSFailure.shortened(subject.text) }
    package var issuerText: String { TLSFailure.shortened(issuer.text) }

    /// Why a member could not both serve and connect with this certificate, if others trust only `authority`. Nil if it could.
    package func faultAsMember(of authority: Certificate) -> String? {
        let now = CertificateTime(seconds: Clock.wallNanoseconds / 1_000_000_000)
        do throws(CertificateFault) {
            for purpose in [ChainSearch.Purpose.server, .client] {
                try ChainSearch.verify([self], for: purpose, trusted: CertificatePool([authority]), now: now)
            }
        } catch { return "\(error)" }
        return hosts.isEmpty ? "it names no host" : nil
    }
}
