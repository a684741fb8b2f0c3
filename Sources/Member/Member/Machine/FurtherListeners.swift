import EtcdBase
import EtcdNetwork
import EtcdSystem
import MemberFlags
import Synchronization

/// Listens for clients at the addresses that `etcd-admin add-names MEMBER=ADDRESS` has given this member. A client loop accepts the connections.
final class FurtherListeners: Sendable {
    private let settings: MachineSettings
    private let listened: [SocketAddress]
    private let tls: TLSCredentials?
    private let serve: @Sendable (ClientLoop.Command) -> Void
    private let state: Mutex<(wanted: [FurtherName], open: [FurtherName: Listener])> = .init(([], [:]))

    init(_ settings: MachineSettings, beside urls: [TransportURL], tls: TLSCredentials?, serve: @escaping @Sendable (ClientLoop.Command) -> Void) {
        (self.settings, self.tls, self.serve) = (settings, settings.isInsecure ? nil : tls, serve)
        listened = urls.filter { $0.port == settings.shared.clientPort }.compactMap { SocketAddress(numericHost: $0.host, port: $0.port) }
    }

    /// Opens and closes listeners. Returns why some are not open.
    func follow(_ names: [FurtherName]) -> [FurtherName: String] {
        state.withLock { state in
            state.wanted = names.filter { $0.member == settings.name }
            for (name, listener) in state.open where !state.wanted.contains(name) {
                state.open[name] = nil
                serve(.stopServing(listener))
            }
            var faults: [FurtherName: String] = [:]
            for name in state.wanted where state.open[name] == nil {
                guard let address = SocketAddress(numericHost: name.host, port: settings.shared.clientPort),
                    !listened.contains(where: { $0.isWildcard || $0 == address })
                else { continue }
                do throws(SystemError) {
                    let listener = try Listener(address, credentials: tls)
                    state.open[name] = listener
                    // The next `retry` opens it again.
                    serve(.serve(listener) { [self] _ in self.state.withLock { $0.open[name] = nil } })
                } catch { faults[name] = "\(error). Give the machine that address, or leave \(name.text) out of the cluster's names" }
            }
            return faults
        }
    }

    /// An interface may come up after the member. Returns why a listener is still not open.
    func retry() -> String? { follow(state.withLock { $0.wanted }).values.min() }
}
