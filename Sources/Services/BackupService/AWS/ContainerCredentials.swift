import CommandLine
import EtcdBase
import EtcdHTTP
import EtcdNetwork
import EtcdSystem

/// The agent that gives a container its credentials, in ECS and with EKS Pod Identity.
struct ContainerCredentials {
    private let configuration: AWSConfiguration
    private let url: Setting
    let address: WebAddress
    /// The link-local addresses of the agents of ECS and EKS.
    private static let agents = ["169.254.170.2", "169.254.170.23", "fd00:ec2::23"]

    /// Nil if the environment names none. Sends nothing.
    init?(_ configuration: AWSConfiguration) throws(BackupFailure) {
        let environment = configuration.environment
        let relative = environment["AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"].map { Setting("http://\(Self.agents[0])\($0.text)", from: $0.origin) }
        guard let url = relative ?? environment["AWS_CONTAINER_CREDENTIALS_FULL_URI"] else { return nil }
        self.configuration = configuration
        self.url = url
        address = try url.webAddress()
        let host = address.server.host
        let bytes = SocketAddress(numericHost: host, port: 0)?.hostBytes ?? []
        let isLoopback = host == "localhost" || (bytes.count == 4 && bytes[0] == 127) || bytes == Array(repeating: 0, count: 15) + [1]
        guard address.server.isTLS || isLoopback || Self.agents.contains(host) else {
            throw BackupFailure(.storage, "\(url.origin) names \(host): without https, it must be a loopback address or the agent of ECS or EKS")
        }
    }

    func fetch(logger: Logger) throws(BackupFailure) -> AWSCredentials {
        var request = HTTP1ClientRequest("GET", (address.path.isEmpty ? "/" : address.path) + (address.query.isEmpty ? "" : "?" + address.query))
        request.headers = [("Accept", "application/json")]
        request.deadline = .seconds(10)
        if let token = try token() { request.headers.append(("Authorization", token)) }
        // A proxy cannot reach a link-local address, and must not see the token.
        let transport = try AWSTransport(configuration, authorities: nil, proxies: .direct, logger: logger)
        let reply = try transport.retrying { () throws(BackupFailure) in try transport.exchange(request, with: address) }
        guard reply.isSuccess else {
            throw BackupFailure(
                .storage, "the agent at \(address.root) returned no credentials (\(reply.summary)); check \(url.origin) and the authorization token")
        }
        return try AWSCredentials(json: Bytes(reply.text), isVersioned: false, origin: url.origin)
    }

    private func token() throws(BackupFailure) -> String? {
        let file = configuration.environment["AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"]
        guard let source = file ?? configuration.environment["AWS_CONTAINER_AUTHORIZATION_TOKEN"] else { return nil }
        let token = try file?.fileContents().withoutOuterWhitespace ?? source.text
        guard token.utf8.allSatisfy({ $0 >= 0x20 }) else { throw BackupFailure(.storage, "the token of \(source.origin) has more than one line") }
        return token
    }
}
