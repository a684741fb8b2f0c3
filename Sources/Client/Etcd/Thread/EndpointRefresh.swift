import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdNetwork
import EtcdSystem
import EtcdWire

/// Keeps a channel's endpoints up to date, from DNS records or the cluster's member list.
///
/// Decides when to ask. An empty or failed answer never replaces endpoints. Loop's thread.
final class EndpointRefresh: TimerHandler {
    private enum Source: UInt64 { case records, memberList }

    private let channel: Channel
    private let configuration: EtcdClient.Configuration
    private let leases: LeaseThread?
    private var resolver: Resolver?
    private var call: UnaryCall?
    /// Why the last lookup has found no endpoint.
    var lookupFailure: String?
    private var hasMemberList = false

    init(_ channel: Channel, _ configuration: EtcdClient.Configuration, _ leases: LeaseThread?) {
        self.leases = leases
        self.channel = channel
        self.configuration = configuration
    }

    func start() {
        if configuration.endpoints.records != nil { schedule(.records, in: .zero) }
        if configuration.memberListInterval != nil { schedule(.memberList, in: .zero) }
    }

    func stop() {
        resolver = nil
        call?.cancel()
    }

    /// For both threads of the client.
    func set(_ endpoints: [Endpoint]) {
        channel.setEndpoints(endpoints)
        leases?.use(endpoints, lookupFailure: lookupFailure)
    }

    /// Adds the reason why there is no endpoint to the status of a call that has waited for one.
    func explain(_ status: GRPCStatus) -> GRPCStatus {
        guard let lookupFailure, channel.configuration.endpoints.isEmpty else { return status }
        return GRPCStatus(code: status.code, message: lookupFailure, mayHaveRun: false)
    }

    private func schedule(_ source: Source, in time: Interval) { _ = channel.loop.schedule(Clock.now + time, self, tag: source.rawValue) }

    func timerFired(_ tag: UInt64, now: Instant) { if tag == Source.records.rawValue { lookUp() } else { listMembers() } }

    private func lookUp() {
        guard let (domain, name) = configuration.endpoints.records else { return }
        let resolver = resolver ?? Resolver(channel.loop)
        self.resolver = resolver
        ClusterRecords.ask(.client, domain: domain, suffix: name, resolver) { [weak self] records in
            guard let self, !channel.isClosed else { return }
            let found = usable(records.urls)
            lookupFailure = found.isEmpty ? "the SRV records list no usable endpoint (\(records.seen)): check the domain and the TLS settings" : nil
            if let lookupFailure {
                configuration.log?(.warning, lookupFailure)
                set(channel.configuration.endpoints)
            }
            if !hasMemberList || !channel.hasMember { use(found) }
            schedule(.records, in: .seconds(found.isEmpty || !channel.hasMember ? 2 : 30))
        }
    }

    private func listMembers() {
        guard let interval = configuration.memberListInterval else { return }
        let request = Etcdserverpb.MemberListRequest.with { $0.linearizable = true }
        call = channel.unary(.memberList, request.encoded(), deadline: Clock.now + Interval(configuration.timeout)) { [self] outcome in
            do throws(ClientError) {
                let members = try Etcdserverpb.MemberListResponse(answer: outcome).members
                hasMemberList = true
                use(usable(members.filter { !$0.isLearner }.flatMap(\.clientURLs)))
            } catch {
                configuration.log?(.warning, "the member list cannot be read: \(error)")
            }
            schedule(.memberList, in: Interval(interval))
        }
    }

    /// A client that uses TLS never goes on without it.
    private func usable(_ urls: [String]) -> [Endpoint] {
        Set(urls).sorted().compactMap { try? configuration.endpoint($0) }.filter { $0.isTLS || !channel.configuration.security.isDefault }
    }

    private func use(_ endpoints: [Endpoint]) {
        guard !endpoints.isEmpty, endpoints != channel.configuration.endpoints else { return }
        configuration.log?(.info, "the endpoints are now \(endpoints.map(\.text).joined(separator: ", "))")
        set(endpoints)
    }
}
