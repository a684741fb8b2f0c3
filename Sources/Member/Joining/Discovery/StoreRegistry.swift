import EtcdBase
import EtcdClientCore
import EtcdSystem
import MemberFlags

/// Founders in the v3 API of an etcd cluster or a discovery service (`--discovery-endpoints`), under the keys that members of 3.6 use:
/// `/_etcd/registry/<token>/_config/size`, and `/_etcd/registry/<token>/members/<member id>` for each of them.
struct StoreRegistry: FounderRegistry {
    let place: String
    private let prefix: String
    private let client: BlockingClient

    init(_ settings: EtcdConfiguration.Registry) throws(DiscoveryError) {
        var configuration = ClientConfiguration(endpoints: settings.endpoints.map { Endpoint($0) })
        configuration.dialTimeout = settings.dialTimeout.seconds
        configuration.keepaliveTime = settings.keepaliveTime.seconds
        configuration.keepaliveTimeout = settings.keepaliveTimeout.seconds
        (configuration.user, configuration.password) = (settings.user, settings.password)
        configuration.security.authoritiesFile = settings.authoritiesFile
        configuration.security.certificateFile = settings.certificateFile
        configuration.security.keyFile = settings.keyFile
        configuration.security.trustsAnyServer = settings.trustsAnyServer
        configuration.security.isDefault = settings.isTLSDefault
        do throws(ClientError) { client = try BlockingClient(configuration) } catch { throw DiscoveryError("--discovery-endpoints: \(error)") }
        client.timeout = (settings.dialTimeout + settings.requestTimeout).seconds
        place = "token \(settings.token) at \(settings.endpoints.joined(separator: ","))"
        prefix = "/_etcd/registry/" + settings.token.split(separator: "/").joined(separator: "/")
    }

    func close() { client.close() }

    private var sizeKey: String { prefix + "/_config/size" }
    private var members: RawKeyRange { .prefix(Array((prefix + "/members/").utf8)) }
    /// Seconds. A watch may miss that its server has lost its leader; the keys are read again after this time.
    private static let waitMax: Double = 60

    func read() throws(RegistryFailure) -> FounderList {
        guard let size = try attempt({ () throws(ClientError) in try client.get(Array(sizeKey.utf8)) }) else {
            throw .final(
                "discovery: size key not found for \(place): there is no such token. Make one with etcdctl put \(sizeKey) 3, and give it to all "
                    + "members")
        }
        let text = String(decoding: size.value, as: UTF8.self)
        guard let count = Int(text), count > 0 else {
            throw .final("discovery: size key is bad: \(sizeKey) is \"\(text)\", not a number of members; correct it")
        }
        let found = try attempt { () throws(ClientError) in try client.get(members) }
        let entries = found.keyValues.ordered { $0.createRevision < $1.createRevision }.map { pair in
            FounderList.Entry(
                id: String(decoding: pair.key, as: UTF8.self).split(separator: "/").last.map(String.init) ?? "",
                value: String(decoding: pair.value, as: UTF8.self))
        }
        return FounderList(size: count, entries: entries, index: UInt64(max(0, found.header.revision)))
    }

    func register(_ entry: FounderList.Entry) throws(RegistryFailure) {
        _ = try attempt { () throws(ClientError) in
            try client.put(Array((prefix + "/members/" + entry.id).utf8), Array(entry.value.utf8))
        }
    }

    func waitForChange(after index: UInt64) throws(RegistryFailure) {
        var options = WatchOptions()
        options.revision = saturatingSum(Int64(clamping: index), 1)
        let watch = client.watch(members, options)
        defer { watch.cancel() }
        _ = try attempt { () throws(ClientError) in
            do throws(ClientError) { return try watch.next(within: Self.waitMax) } catch {
                // The list is read again anyway.
                guard error.isCompacted else { throw error }
                return nil
            }
        }
    }

    func pause(_ interval: Interval) { client.loop.pause(interval) }

    private func attempt<R>(_ body: () throws(ClientError) -> R) throws(RegistryFailure) -> R {
        do throws(ClientError) { return try body() } catch {
            let isPassing = error.isUnavailable || error.isTimeout || error.isNoLeader || error.isLocal
            throw isPassing ? .passing("\(error)") : .final("discovery: \(place) refuses: \(error)")
        }
    }
}
