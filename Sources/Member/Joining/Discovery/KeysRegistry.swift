import EtcdBase
import EtcdClientCore
import EtcdSystem

/// Founders in the v2 API of an etcd cluster or a discovery service (`--discovery`): the key `<token>/_config/size`, and a key
/// `<token>/<member id>` for each of them.
final class KeysRegistry: FounderRegistry {
    let place: String
    private let client: KeysClient

    init(_ url: String, proxy: WebAddress?) throws(DiscoveryError) {
        do {
            let address = try WebAddress(url, allowsSockets: true)
            let dialer = try ClientSecurity().makeDialer(application: nil)
            client = try KeysClient([address], dialer: dialer, proxy: proxy)
        } catch { throw DiscoveryError("--discovery \(url): \(error)") }
        client.countsLookups = false
        place = url
    }

    private var requestTimeout = GrowingLimit(.seconds(10))
    /// A connection may be gone without a sign. After this time the keys are read again.
    private static let waitMax = Interval.seconds(60)

    func read() throws(RegistryFailure) -> FounderList {
        let size: KeysAnswer
        do throws(KeysError) { size = try ask(.get("/_config/size", quorum: true)) } catch {
            guard error.code != KeysError.keyNotFound else {
                throw .final(
                    "discovery: size key not found at \(place): there is no such token, or it has expired. Create a new one, for example with curl "
                        + "<service>/new?size=3, and give it to all members")
            }
            throw failure(error)
        }
        guard let count = Int(size.node.value), count > 0 else {
            throw .final("discovery: size key is bad: \(place)/_config/size is \"\(size.node.value)\", not a number of members; use a new token")
        }
        do throws(KeysError) {
            let list = try ask(.get("", sorted: true, quorum: true))
            let nodes = (list.node.nodes ?? []).filter { !$0.isDirectory && !Self.name($0).hasPrefix("_") }.ordered {
                $0.createdIndex < $1.createdIndex
            }
            return FounderList(
                size: count, entries: nodes.map { FounderList.Entry(id: Self.name($0), value: $0.value) },
                index: max(list.index, nodes.map(\.modifiedIndex).max() ?? 0))
        } catch { throw failure(error) }
    }

    func register(_ entry: FounderList.Entry) throws(RegistryFailure) {
        var options = KeysCall.SetOptions()
        options.mustExist = false
        do throws(KeysError) { _ = try ask(.set("/" + entry.id, entry.value, options)) } catch {
            // An earlier attempt whose answer was lost, or another member: the next look at the list tells.
            if error.code != KeysError.nodeExists { throw failure(error) }
        }
    }

    func waitForChange(after index: UInt64) throws(RegistryFailure) {
        do throws(KeysError) { _ = try ask(.wait("", after: index, recursive: true), within: Self.waitMax) } catch {
            if error == .deadlineExceeded || error.code == KeysError.eventIndexCleared { return }
            throw failure(error)
        }
    }

    func pause(_ interval: Interval) { client.loop.pause(interval) }
    func close() {}

    private func ask(_ request: KeysCall, within limit: Interval? = nil) throws(KeysError) -> KeysAnswer {
        client.deadline = Clock.now + (limit ?? requestTimeout.value(now: Clock.now))
        do throws(KeysError) { return try client.keys(request) } catch {
            if limit == nil, error == .deadlineExceeded { requestTimeout.noteExpiry(now: Clock.now) }
            throw error
        }
    }

    private static func name(_ node: KeysNode) -> String { node.key.split(separator: "/").last.map(String.init) ?? "" }

    private func failure(_ error: KeysError) -> RegistryFailure {
        switch error {
        case .refused: .final("discovery: \(place) refuses: \(error)")
        case .unreadable:
            .final("discovery: bad discovery endpoint: \(place) does not answer as the v2 API of etcd; check the URL")
        case .unavailable(let reasons, _): .passing(reasons.joined(separator: "; "))
        case .deadlineExceeded, .other: .passing("\(error)")
        }
    }
}
