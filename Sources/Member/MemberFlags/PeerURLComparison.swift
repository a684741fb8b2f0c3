import EtcdBase
import EtcdNetwork
import EtcdSystem

/// Compares two lists of peer URLs as etcd does: by their texts and, where these differ, by the addresses to which their names
/// resolve. `localhost` and unix sockets are not resolved.
///
/// Names are resolved only when needed, by the given closure, which decides how long to wait for the name service.
package struct PeerURLComparison {
    /// The name's addresses as host:port with a numeric host, the best first; or why the name could not be resolved.
    private let resolve: (TransportURL) -> Result<[String], ResolveError>

    package init(_ resolve: @escaping (TransportURL) -> Result<[String], ResolveError>) { self.resolve = resolve }

    /// Asks the name service repeatedly, for `limit` in total.
    package static func asking(limit: Interval) -> PeerURLComparison {
        let deadline = Clock.now + limit
        return PeerURLComparison { url in
            while true {
                do throws(ResolveError) {
                    let rest = deadline - Clock.now
                    let found = try Resolver.resolveNow(url.host, port: url.port, timeout: rest > .zero ? rest : .milliseconds(1))
                    return .success(found.map(\.description))
                } catch {
                    guard Clock.now + .seconds(1) < deadline else { return .failure(error) }
                    Waker().park(until: Clock.now + .seconds(1))
                }
            }
        }
    }

    /// Nil when the lists are equivalent; otherwise the difference.
    package func difference(_ a: [TransportURL], _ b: [TransportURL]) -> String? {
        guard a.count == b.count else { return "\(a.count) addresses are not \(b.count)" }
        let texts = [a, b].map { $0.map(\.text).ordered() }
        if texts[0] == texts[1] { return nil }
        var found: [TransportURL: [String]] = [:]
        for url in a + b where found[url] == nil {
            do throws(ResolveError) { found[url] = try addresses(url).get() } catch { return "\(error)" }
        }
        func resolved(choosing choose: ([String]) -> String?) -> [[String]] {
            [a, b].map { list in list.map { "\($0.scheme.rawValue)://\(found[$0].flatMap(choose) ?? $0.address)" }.ordered() }
        }
        // etcd compares the best address of each name. A name with both families also stands for its IPv4 address.
        let best = resolved { $0.first }
        let ipv4 = resolved { addresses in addresses.first { !$0.hasPrefix("[") } ?? addresses.first }
        if best[0] == best[1] || ipv4[0] == ipv4[1] { return nil }
        return "resolved urls: \(best[0].joined(separator: ",")) != \(best[1].joined(separator: ","))"
    }

    private func addresses(_ url: TransportURL) -> Result<[String], ResolveError> {
        url.isUnix || url.host == "localhost" ? .success([url.address]) : resolve(url)
    }
}
