import EtcdBase
import EtcdClientCore

extension ClientConfiguration {
    package func usesTLS(_ endpoint: Endpoint) -> Bool { endpoint.isTLS || endpoint.isIndifferentToTLS && security.isDefault }

    /// Where the endpoint's HTTP pages are. Nil unless it is a TCP address.
    package func url(of endpoint: Endpoint) -> TransportURL? {
        guard case .tcp = endpoint.place else { return nil }
        return try? TransportURL((usesTLS(endpoint) ? "https://" : "http://") + endpoint.authority)
    }

    /// Why a caller that requires TLS sends no login there; nil: it may. The configured endpoints get the logins of all other calls too.
    package func objection(to endpoint: Endpoint) -> String? {
        guard !usesTLS(endpoint), !endpoints.contains(where: { $0.place == endpoint.place && !usesTLS($0) }) else { return nil }
        return "\(endpoint) has no TLS, so no login is sent there"
    }

    package func with(only endpoint: Endpoint) -> ClientConfiguration {
        var configuration: ClientConfiguration = self
        configuration.endpoints = [endpoint]
        return configuration
    }

    /// The same without the user, so that no call waits for a login, which needs a quorum.
    package func withoutUser(token: String?) -> ClientConfiguration {
        var configuration: ClientConfiguration = self
        (configuration.user, configuration.password, configuration.token) = ("", "", token)
        return configuration
    }
}
