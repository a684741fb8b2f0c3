/// How a certificate is signed.
struct SignatureAlgorithm {
    private let id: ObjectID
    private let parameters: DERReader

    private static func rsa(_ number: Int) -> ObjectID { ObjectID(1, 2, 840, 113_549, 1, 1, number) }

    /// RSA and ECDSA, with SHA-256, SHA-384 and SHA-512.
    private static let accepted = [11, 12, 13].map(rsa) + [2, 3, 4].map { ObjectID(1, 2, 840, 10045, 4, 3, $0) }
    private static let insecure = [rsa(4): "MD5-RSA", rsa(5): "SHA1-RSA", ObjectID(1, 2, 840, 10045, 4, 1): "ECDSA-SHA1"]
    private static let pss = rsa(10)
    private static let maskFunction = rsa(8)
    private static let hashBytes = Dictionary(
        uniqueKeysWithValues: [(1, 32), (2, 48), (3, 64)].map { (ObjectID(2, 16, 840, 1, 101, 3, 4, 2, $0), $1) })

    init(_ fields: DERReader) throws(CertificateFault) {
        var fields = fields
        id = try fields.identifier()
        parameters = fields
    }

    /// Why such a signature does not count; nil if it does.
    var refusal: String? {
        if Self.accepted.contains(id) || id == PublicKeyKind.ed25519ID && parameters.isAtEnd { return nil }
        if id == Self.pss { return (try? isUsualPSS()) == true ? nil : "RSA-PSS needs SHA-256, SHA-384 or SHA-512, and a salt as long as the hash" }
        let reason = Self.insecure[id].map { "insecure algorithm \($0)" } ?? "unsupported algorithm \(id)"
        return "\(reason): sign the certificate with SHA-256"
    }

    /// RFC 4055 §3.1. Go takes only parameters with the same hash in both places, and a salt of its length.
    private func isUsualPSS() throws(CertificateFault) -> Bool {
        func algorithm(in group: UInt8, of fields: inout DERReader) throws(CertificateFault) -> DERReader {
            var field = try fields.enter(.group(group))
            return try field.enter()
        }
        var outer = parameters
        var fields = try outer.enter()
        var hash = try algorithm(in: 0, of: &fields)
        var mask = try algorithm(in: 1, of: &fields)
        var salt = try fields.enter(.group(2))
        guard try mask.identifier() == Self.maskFunction else { return false }
        var maskHash = try mask.enter()
        let hashID = try hash.identifier()
        return try (maskHash.identifier(), salt.integer()) == (hashID, Self.hashBytes[hashID] ?? -1) && Self.hashBytes[hashID] != nil
    }
}
