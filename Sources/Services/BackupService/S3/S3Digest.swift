import CEtcdOpenSSL
import EtcdBase
import EtcdSystem
import Storage

/// The marks of a request's body. The server compares them with what has come, so that nothing is damaged on its way.
struct S3Digest {
    /// In hexadecimal digits; a part of the signature.
    let sha256: String
    /// In base64. Buckets whose objects are locked for a time take no upload without it.
    let md5: String

    init(_ request: S3Client.Request) throws(BackupFailure) {
        var sha256 = SHA256()
        let md5 = MD5()
        if let upload = request.upload {
            do throws(FileError) {
                let file = try FileDescriptor(upload.path)
                try file.readPieces(from: upload.offset, count: upload.count) { piece throws(FileError) in
                    sha256.update(piece)
                    md5.update(piece)
                }
            } catch { throw BackupFailure(error) }
        } else {
            let body = Bytes(request.body)
            sha256.update(body.span)
            md5.update(body.span)
        }
        self.sha256 = Hex.text(sha256.finalize())
        self.md5 = md5.base64()
    }
}

/// Only for protocols that prescribe it.
@safe
private final class MD5 {
    private let context: OpaquePointer

    init() {
        guard let context = unsafe EVP_MD_CTX_new(), unsafe EVP_DigestInit_ex(context, EVP_md5(), nil) == 1 else {
            preconditionFailure("the linked cryptographic library has MD5")
        }
        unsafe self.context = context
    }

    deinit { unsafe EVP_MD_CTX_free(context) }

    func update(_ bytes: RawSpan) { unsafe bytes.withUnsafeBytes { _ = unsafe EVP_DigestUpdate(context, $0.baseAddress, $0.count) } }

    /// Ends it.
    func base64() -> String {
        var digest = [UInt8](repeating: 0, count: 16)
        unsafe _ = EVP_DigestFinal_ex(context, &digest, nil)
        return Base64.text(digest)
    }
}
