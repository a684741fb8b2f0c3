import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import EtcdWire

/// Asks the given endpoints and the members' advertised client URLs, each at its own pace, so that a frozen member holds up no other.
///
/// Decides which addresses get the login, and files each answer under the member id that it carries: an address may lead to any member, through
/// a proxy to each in turn, or into another cluster. Leaves the questions, and when to stop waiting, to its callers. The loop's thread.
package final class MemberSurvey {
    package typealias Answer<Response> = Result<Response, ClientError>

    package struct Options {
        /// The limits of each call's duration and silence.
        package var timeout: Interval?
        package var silenceMax: Interval?
        /// False for calls that must work without a quorum.
        package var signsIn: Bool = true
        /// Two spellings of a host and port are one address, the first.
        var mergesPlaces: Bool = false
        package var onAttemptFailed: ((Int, GRPCStatus) -> Void)?

        package init(timeout: Interval? = nil, silenceMax: Interval? = nil) { (self.timeout, self.silenceMax) = (timeout, silenceMax) }
    }

    package private(set) var given: [SurveyAddress] = []
    /// The given ones come first.
    package private(set) var addresses: [SurveyAddress] = []
    /// Of the cluster that has answered first.
    package private(set) var answers: ClusterAnswers = .init()
    private let main: Channel
    private let options: Options
    private let connect: (Endpoint) -> Channel
    private var calls: [UnaryCall] = []

    /// How often a wait checks a condition that depends on the time.
    private static let tick: Interval = .milliseconds(20)

    /// `main` has the given endpoints and the login. `connect` returns a channel to one endpoint with that login.
    package init(_ main: Channel, _ options: Options, connect: @escaping (Endpoint) -> Channel) {
        self.main = main
        self.options = options
        self.connect = connect
        given = main.configuration.endpoints.map(address)
    }

    package convenience init(_ client: BlockingClient, _ options: Options) { self.init(client.channel, options, connect: client.channel(to:)) }

    // MARK: Addresses

    /// Adds the address if it is new.
    package func address(_ endpoint: Endpoint) -> SurveyAddress {
        let known: SurveyAddress? = addresses.first { options.mergesPlaces ? $0.endpoint.place == endpoint.place : $0.endpoint == endpoint }
        if let known { return known }
        let login: ClientConfiguration = main.configuration
        let needsTLS: Bool = (!login.user.isEmpty || login.token != nil) && login.endpoints.contains(where: login.usesTLS)
        let objection: String? = needsTLS ? login.objection(to: endpoint) : nil
        let configuration: ClientConfiguration = login.withoutUser(token: nil).with(only: endpoint)
        let anonymous: Channel = login.user.isEmpty && objection == nil ? connect(endpoint) : Channel(main.loop, configuration)
        anonymous.metadata = main.metadata
        let channel: Channel = options.signsIn && !login.user.isEmpty && objection == nil ? connect(endpoint) : anonymous
        let address = SurveyAddress(endpoint, url: login.url(of: endpoint), channel: channel, anonymous: anonymous, objection: objection)
        for channel in address.channels {
            channel.onAttemptFailed = { [weak address, log = options.onAttemptFailed] attempt, status in
                log?(attempt, status)
                if status.message == GRPCError.notSupportedForLearner.text { address?.refusesAsLearner = true }
                if Etcdserverpb.StatusResponse.refusals.contains(status.message) { address?.refusal = status.message }
            }
        }
        addresses.append(address)
        return address
    }

    package func addresses(of member: Etcdserverpb.Member) -> [SurveyAddress] { member.clientURLs.map { address(Endpoint($0)) } }

    /// Adds the members' client URLs, and returns those that are new.
    package func follow(_ members: [Etcdserverpb.Member]) -> [SurveyAddress] {
        let count: Int = addresses.count
        for member in members { _ = addresses(of: member) }
        return Array(addresses[count...])
    }

    /// Adds these addresses, and closes all others.
    package func keep(only endpoints: [Endpoint]) {
        for address in addresses where !endpoints.contains(address.endpoint) { for channel in address.channels { channel.close() } }
        addresses.removeAll { !endpoints.contains($0.endpoint) }
        for endpoint in endpoints { _ = address(endpoint) }
    }

    /// The most direct address at which the member has answered.
    package func route(to member: UInt64, preferring endpoints: [Endpoint] = []) -> SurveyAddress? {
        let found: [SurveyAddress] = addresses.filter { $0.members.contains(member) }
        return found.first { endpoints.contains($0.endpoint) } ?? found.min { $0.members.count < $1.members.count }
    }

    // MARK: Answers

    /// Returns the member that has answered. Nil without a header, or if it belongs to another cluster.
    package func file(_ header: Etcdserverpb.ResponseHeader?, from address: SurveyAddress) -> UInt64? {
        guard let header else { return nil }
        address.header = header
        if answers.clusterID == 0 { answers.clusterID = header.clusterID }
        guard header.clusterID == answers.clusterID else {
            if header.revision >= address.otherCluster?.revision ?? 0 { address.otherCluster = header }
            return nil
        }
        address.members.insert(header.memberID)
        answers.reached.insert(header.memberID)
        return header.memberID
    }

    package func askStatus(
        _ request: Etcdserverpb.StatusRequest = .init(), at address: SurveyAddress, deadline: Instant? = nil,
        _ done: @escaping (Answer<Etcdserverpb.StatusResponse>) -> Void = { _ in }
    ) {
        call(.status, request.encoded(), at: address, deadline: deadline) { [self] (answer: Answer<Etcdserverpb.StatusResponse>) in
            defer { done(answer) }
            guard let status = try? answer.get(), let member = file(status.header, from: address) else { return }
            answers.statuses[member] = status
            if status.leader == member, answers.committed == nil { answers.committed = status.raftIndex }
        }
    }

    /// The linearizable list is the read that proves a quorum: unlike a key, it needs no permission.
    package func askMembers(
        at address: SurveyAddress, linearizable: Bool, on channel: Channel? = nil, _ done: @escaping (Answer<Etcdserverpb.MemberListResponse>) -> Void
    ) {
        let request: Etcdserverpb.MemberListRequest = .with { $0.linearizable = linearizable }
        call(.memberList, request.encoded(), at: address, on: channel) { [self] (answer: Answer<Etcdserverpb.MemberListResponse>) in
            defer { done(answer) }
            guard let list = try? answer.get() else { return }
            if list.header == nil {
                address.proxyAdvice = "\(address.endpoint) is a proxy that lists itself instead of the members, so give a member's address"
            }
            guard let member = file(list.header, from: address) else { return }
            if linearizable || answers.members.isEmpty { answers.members = list.members }
            guard linearizable else { return }
            // A member that has just been removed is no second cluster.
            for removed in answers.lists[member, default: []].subtracting(list.members.map(\.id)) { answers.lists[removed] = nil }
            answers.note(list.members, by: member)
            answers.confirmed.insert(member)
        }
    }

    // MARK: Requests

    /// `deadline` takes the place of the timeout.
    package func call<Response: WireMessage>(
        _ method: GRPCMethod, _ request: Bytes, at address: SurveyAddress, on channel: Channel? = nil, deadline: Instant? = nil,
        _ done: @escaping (Answer<Response>) -> Void
    ) {
        address.openCalls.append(method)
        let end: Instant = deadline ?? options.timeout.map { Clock.now + $0 } ?? .distantFuture
        let call: UnaryCall = (channel ?? address.channel).unary(method, request, deadline: end, silenceMax: options.silenceMax) { outcome in
            if let position = address.openCalls.firstIndex(of: method) { address.openCalls.remove(at: position) }
            var answer: Answer<Response> = Result { () throws(ClientError) in try Response(answer: outcome) }
            if case .failure(let error) = answer, error.lacksUser, let objection = address.objection {
                answer = .failure(ClientError(code: GRPCCode.unauthenticated, message: objection))
            }
            if case .failure(let error) = answer, address.failure == nil { address.failure = error }
            done(answer)
        }
        calls.append(call)
    }

    /// Makes a call, and waits for its answer.
    package func ask<Response: WireMessage>(_ method: GRPCMethod, _ request: Bytes, at address: SurveyAddress, on channel: Channel? = nil) -> Answer<
        Response
    > {
        var answer: Answer<Response>?
        call(method, request, at: address, on: channel) { answer = $0 }
        while true {
            if let answer { return answer }
            main.loop.turn()
        }
    }

    /// The calls of sitepb.Sites carry the password, because a login needs a quorum.
    package func signed(_ request: Sitepb.SiteRequest, for address: SurveyAddress) -> Bytes {
        var request: Sitepb.SiteRequest = request
        if address.objection == nil { (request.user, request.password) = (main.configuration.user, main.configuration.password) }
        return request.encoded()
    }

    /// `patience` is for the lookup of the host's name. The request has its other limits.
    package func fetch(
        _ request: HTTP1ClientRequest, at address: SurveyAddress, with http: PooledHTTPClient, patience: Interval, bytesMax: Int = 8 << 20,
        _ done: @escaping PooledHTTPClient.Done
    ) {
        guard let url = address.url else { return done(.failure(HTTP1ClientFailure(.malformed, "it is not a TCP address"))) }
        var request: HTTP1ClientRequest = request
        request.lookupTimeout = patience
        http.send(request, to: [url], bodyBytesMax: bytesMax, done: done)
    }

    package func wait(until deadline: Instant = .distantFuture, _ isOver: () -> Bool) {
        while Clock.now < deadline, !isOver() { main.loop.turn(until: min(deadline, Clock.now + Self.tick)) }
    }

    /// Cancels the open calls, and forgets the answers and the failures. The addresses keep their connections.
    package func reset() {
        for call in exchange(&calls, with: []) { call.cancel() }
        for address in addresses { (address.openCalls, address.failure) = ([], nil) }
        answers = ClusterAnswers()
    }
}

extension ClientError {
    /// The cluster has authentication enabled, and the call had no login. Maintenance calls of etcd 3.5 say so with another prefix.
    package var lacksUser: Bool { message.hasSuffix("user name is empty") }
}
