import EtcdBase
import EtcdSystem
import Storage

/// Signs requests as S3 and the servers that are compatible with it demand ("Signature Version 4" in Amazon's documentation). Pure functions.
struct AWSSignature: Sendable {
    struct Credentials: Equatable, Sendable {
        var keyID: String
        var secret: String
        /// Of temporary credentials.
        var sessionToken: String?
    }

    var credentials: Credentials
    var region: String
    var service = "s3"

    /// The header fields that a request needs besides `headers`, which are signed too. `path` is encoded; names and values of the query are not.
    func fields(
        _ method: String, host: String, path: String, query: [(String, String)], headers: [(String, String)] = [], payload: String, seconds: Int64
    ) -> [(String, String)] {
        let time = String(WallTime.shortest(seconds * 1_000_000_000).filter { $0 != "-" && $0 != ":" })
        var fields = [("x-amz-content-sha256", payload), ("x-amz-date", time)]
        if let token = credentials.sessionToken { fields.append(("x-amz-security-token", token)) }
        let signed = (headers + fields + [("host", host)]).map { ($0.0.lowercased(), $0.1) }.ordered { $0.0 < $1.0 }
        let names = signed.map(\.0).joined(separator: ";")
        let request = [
            method, path, Self.encoded(query), signed.map { "\($0.0):\($0.1)\n" }.joined(), names, payload,
        ].joined(separator: "\n")
        let scope = "\(time.prefix(8))/\(region)/\(service)/aws4_request"
        let text = "AWS4-HMAC-SHA256\n\(time)\n\(scope)\n" + Hex.text(SHA256.digest(Bytes(request).span))
        let key = scope.split(separator: "/").reduce(Array("AWS4\(credentials.secret)".utf8)) { Crypto.hmac(key: $0, Array($1.utf8)) }
        let signature = Hex.text(Crypto.hmac(key: key, Array(text.utf8)))
        fields.append(
            ("Authorization", "AWS4-HMAC-SHA256 Credential=\(credentials.keyID)/\(scope),SignedHeaders=\(names),Signature=\(signature)"))
        return fields
    }

    /// A query as it is signed and sent: sorted, and every character encoded that may be.
    static func encoded(_ query: [(String, String)]) -> String {
        query.map { "\(WebAddress.encoded(strictly: $0.0))=\(WebAddress.encoded(strictly: $0.1))" }.ordered().joined(separator: "&")
    }
}
