import EtcdHTTP
import EtcdNetwork
import EtcdSystem

/// How a client protects its connections with TLS.
///
/// Endpoints with `https` or `unixs` always use TLS, those with `http` never do. For endpoints without a scheme `isDefault` decides.
/// Changed files are read again: connections that are opened later use them.
public struct ClientSecurity: Sendable, Equatable {
    /// PEM file with the authorities that may sign servers' certificates; nil: those that the system trusts.
    public var authoritiesFile: String?
    /// PEM file with this client's certificate, for servers that ask for one. Needs `keyFile`.
    public var certificateFile: String?
    /// PEM file with the private key of `certificateFile`.
    public var keyFile: String?
    /// Accepts every certificate of a server, so that the connection can be read on its way. For tests.
    public var trustsAnyServer = false
    /// Endpoints without a scheme use TLS too. Set by itself when the first endpoint has `https`.
    public var isDefault = false

    /// PEM texts that stand for the files of these names.
    package var texts: [String: String] = [:]

    /// TLS only for endpoints that ask for it, with the authorities that the system trusts.
    public init() {}

    /// `application` is the protocol that the connections are for (ALPN). Fails when files are named that cannot be used.
    package func makeDialer(application: String?, logger: Logger = Logger(level: .error)) throws(ClientError) -> Dialer {
        guard (certificateFile == nil) == (keyFile == nil) else {
            let (key, certificate) = (keyFile ?? "", certificateFile ?? "")
            throw ClientSecurity.error("KeyFile and CertFile must both be present[key: \(key), cert: \(certificate)]")
        }
        var settings = TLSSettings()
        settings.authoritiesFile = authoritiesFile
        if let certificateFile, let keyFile { settings.identity = .init(certificateFile: certificateFile, keyFile: keyFile) }
        settings.texts = texts
        settings.verifiesPeer = !trustsAnyServer
        let credentials = TLSCredentials(.client, settings, purpose: "connections to the cluster", logger: logger)
        if authoritiesFile != nil || certificateFile != nil {
            do throws(TLSError) { try credentials.current() } catch { throw ClientSecurity.error(error.description) }
        }
        return .secure(credentials, application: application)
    }

    private static func error(_ text: String) -> ClientError { ClientError(local: GRPCCode.invalidArgument, text) }
}
