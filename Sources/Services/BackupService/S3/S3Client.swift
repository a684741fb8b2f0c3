import EtcdBase
import EtcdHTTP
import EtcdSystem
import TextFormats

/// Sends signed requests to a storage with the protocol of S3, one at a time. Follows a bucket to its region. For one thread.
final class S3Client {
    struct Request {
        var method: String
        /// Empty for one about the bucket.
        var key = ""
        var query: [(String, String)] = []
        var body = ""
        var upload: S3Exchange.Upload?
        /// Receives the body of the answer.
        var target: BackupCopy?

        init(_ method: String, _ key: String = "", _ query: [(String, String)] = []) {
            self.method = method
            self.key = key
            self.query = query
        }
    }

    private let bucket: String
    private var location: S3Location
    private let credentials: CredentialCache
    private let transport: AWSTransport
    private let logger: Logger

    init(_ settings: StorageSettings.Bucket, logger: Logger) throws(BackupFailure) {
        let configuration = try AWSConfiguration(settings.environment)
        bucket = settings.name
        self.logger = logger
        location = try S3Location(settings, configuration)
        transport = try AWSTransport(configuration, authorities: settings.authorities ?? configuration["ca_bundle"], logger: logger)
        credentials = try CredentialCache(settings, configuration, logger: logger)
    }

    /// The answer to a request that succeeded. All requests here are safe to send again.
    func send(_ request: Request) throws(BackupFailure) -> AWSReply {
        let payload = try S3Digest(request)
        var (hasMoved, hasRenewed) = (false, false)
        while true {
            let reply = try transport.retrying { () throws(BackupFailure) in try attempt(request, payload) }
            if reply.isSuccess { return reply }
            if !hasMoved, let region = try region(after: reply), location.move(to: region) {
                logger.info("the bucket is in another region; --s3-region saves a request", ["region": .string(region)])
                hasMoved = true
            } else if !hasRenewed, reply.hasExpiredCredentials, try credentials.renew() {
                hasRenewed = true
            } else {
                throw explained(reply, about: request.key, from: try location.address())
            }
        }
    }

    private func attempt(_ request: Request, _ payload: S3Digest) throws(BackupFailure) -> AWSReply {
        let address = try location.address()
        let isAboutBucket = request.key.isEmpty && !location.isVirtual
        let path = isAboutBucket ? address.path : address.path + "/" + WebAddress.encoded(strictly: request.key, keepingSlashes: true)
        let query = AWSSignature.encoded(request.query)
        var http = HTTP1ClientRequest(request.method, path + (query.isEmpty ? "" : "?" + query))
        // Amazon rejects a request with a Content-MD5 header that is not signed.
        let checksum: [(String, String)] = request.method == "PUT" ? [("Content-MD5", payload.md5)] : []
        let signature = AWSSignature(credentials: try credentials.current().keys, region: location.region.name)
        http.headers = checksum
        http.headers += signature.fields(
            request.method, host: address.hostField, path: path, query: request.query, headers: checksum, payload: payload.sha256,
            seconds: transport.serverSeconds)
        if let upload = request.upload {
            http.body = .streamed(byteCount: upload.count)
        } else if !request.body.isEmpty {
            http.body = .bytes(Bytes(request.body))
        }
        return try transport.exchange(http, with: address, upload: request.upload, target: request.target)
    }

    /// The bucket's region, if the reply says that the request went to another one. `Location` is not followed: signed requests go only to the
    /// configured endpoint or to Amazon's.
    private func region(after reply: AWSReply) throws(BackupFailure) -> String? {
        let isRedirect = [301, 302, 307].contains(reply.status) || ["PermanentRedirect", "IllegalLocationConstraintException"].contains(reply.code)
        guard isRedirect || reply.code == "AuthorizationHeaderMalformed" else { return nil }
        if let named = reply.response?.header("x-amz-bucket-region") ?? S3Text.value("Region", in: reply.text[...]) { return named }
        guard isRedirect else { return nil }
        let request = Request("HEAD")
        let payload = try S3Digest(request)
        return try transport.retrying { () throws(BackupFailure) in try attempt(request, payload) }.response?.header("x-amz-bucket-region")
    }

    private func explained(_ reply: AWSReply, about key: String, from address: WebAddress) -> BackupFailure {
        let place = "the storage at \(address.root)"
        if let failure = reply.failure {
            return BackupFailure(.storage, "\(place) does not answer (\(failure)); check --s3-endpoint and the network")
        }
        let advice =
            switch reply.code {
            case "NoSuchBucket": "make the bucket \"\(bucket)\", or correct --to"
            case "InvalidAccessKeyId", "SignatureDoesNotMatch", "ExpiredToken", "InvalidToken", "TokenRefreshRequired": credentials.credentials.advice
            case "AccessDenied":
                "the credentials from \(credentials.credentials.origin) need ListBucket, GetObject, PutObject, DeleteObject, "
                    + "ListBucketMultipartUploads and AbortMultipartUpload for bucket \"\(bucket)\""
            case "InvalidObjectState": "the object \(GoText.quote(key)) is archived; make it readable with aws s3api restore-object"
            case "AuthorizationHeaderMalformed", "PermanentRedirect", "TemporaryRedirect", "IllegalLocationConstraintException":
                "give the bucket's region with --s3-region, and do not use an --s3-endpoint in another region"
            case "SecondLevelDomainForbidden", "PathStyleDomainForbidden", "VirtualHostDomainRequired": "use --s3-addressing-style virtual"
            case "RequestTimeTooSkewed": "set the clock of this machine"
            case _ where reply.isTransient: "try again later, or allow more attempts with AWS_MAX_ATTEMPTS"
            default: "check --to and --s3-endpoint"
            }
        var failure = BackupFailure(.storage, "\(place) refuses a request (\(reply.summary)); \(advice)")
        failure.isArchived = reply.code == "InvalidObjectState"
        return failure
    }
}
