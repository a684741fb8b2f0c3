import CommandLine
import Doctor
import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdNetwork
import EtcdSystem
import EtcdWire
import KeyTools

/// Asks the given endpoints and all members' client URLs for their timelines. It goes on without a login or the member list, since a lost quorum
/// may deny both. The client's thread.
struct TimelineSurvey {
    private let context: CommandContext
    private let client: BlockingClient
    private let patience: Interval

    init(_ context: CommandContext) throws(ExitError) {
        self.context = context
        client = try context.client()
        patience = context.invocation.duration("command-timeout")
        // The result names each failure once.
        if !context.bool("debug") { client.channel.onAttemptFailed = nil }
    }

    func run() throws(ExitError) -> ClusterTimeline {
        let token: String? = try signIn()
        let list: Result<[Etcdserverpb.Member], ClientError> = listMembers(token: token)
        let members: [Etcdserverpb.Member] = (try? list.get()) ?? []
        let given: [Endpoint] = context.endpoints
        let answers: [Endpoint: ClusterTimeline.Answer] = try ask(given + members.flatMap(\.clientURLs).map { Endpoint($0) }, token: token)
        func failure(at endpoint: Endpoint) -> String {
            if case .failure(let absence)? = answers[endpoint] { "\(endpoint): \(absence.reason)" } else { "another member answers at \(endpoint)" }
        }
        // An advertised URL may lead into another cluster.
        let told: [MemberTimeline] = answers.values.compactMap { try? $0.get() }.filter { one in
            members.isEmpty || members.contains { $0.id == one.member }
        }
        guard !told.isEmpty else {
            let reasons: String = given.map(failure).joined(separator: "; ")
            throw ExitError(ExitError.Status.error, DoctorReport.printable("no member tells its timeline: " + reasons))
        }
        if case .failure(let error) = list {
            let cure: String = token == nil ? "log in with --user, or give all members in --endpoints" : "give all members in --endpoints"
            Terminal.warn(
                "only the given endpoints were asked, and members have no names, because no "
                    + "endpoint returned the member list (\(error.message)): \(cure)")
            for endpoint in given {
                if case .success(let one)? = answers[endpoint] {
                    Terminal.warn("\(TimelineEvent.member(one.member)) is at \(endpoint)")
                } else {
                    Terminal.warn(DoctorReport.printable("no events of " + failure(at: endpoint)))
                }
            }
        }
        var missing: [UInt64: String] = [:]
        for member in members {
            missing[member.id] =
                member.clientURLs.isEmpty ? "it has not started" : member.clientURLs.map { failure(at: Endpoint($0)) }.joined(separator: ", ")
        }
        return ClusterTimeline(told, members: members, missing: missing)
    }

    /// Nil without a user, or without a quorum.
    private func signIn() throws(ExitError) -> String? {
        let login: Login = client.channel.login
        guard login.token == nil else { return login.token }
        var (isOver, failure): (Bool, GRPCStatus?) = (false, nil)
        login.replaceToken(login.tokenNumber, deadline: Clock.now + patience) { (isOver, failure) = (true, $0) }
        while !isOver { client.loop.turn() }
        guard let failure else { return login.token }
        let error = ClientError(status: failure)
        if error.isRefusedLogin { throw error.exit }
        Terminal.warn("continuing without a login, which needs a quorum: \(error.message)")
        return nil
    }

    private func listMembers(token: String?) -> Result<[Etcdserverpb.Member], ClientError> {
        var configuration: ClientConfiguration = client.configuration
        (configuration.user, configuration.password, configuration.token) = ("", "", token)
        let channel = Channel(client.loop, configuration)
        defer { channel.close() }
        do throws(ClientError) {
            let list = try client.call(.memberList, Etcdserverpb.MemberListRequest(), returning: Etcdserverpb.MemberListResponse.self, on: channel)
            return .success(list.members.ordered { ($0.name, $0.id) < ($1.name, $1.id) })
        } catch { return .failure(error) }
    }

    private func ask(_ endpoints: [Endpoint], token: String?) throws(ExitError) -> [Endpoint: ClusterTimeline.Answer] {
        let http = PooledHTTPClient(client.loop, dialer: try context.httpDialer(client))
        defer { http.close() }
        func usesTLS(_ endpoint: Endpoint) -> Bool { endpoint.isTLS || endpoint.isIndifferentToTLS && client.configuration.security.isDefault }
        let requiresTLS: Bool = context.endpoints.contains(where: usesTLS)
        var answers: [Endpoint: ClusterTimeline.Answer] = [:]
        let distinct: Set<Endpoint> = Set(endpoints)
        for endpoint in distinct {
            guard case .tcp = endpoint.place, let url = try? TransportURL((usesTLS(endpoint) ? "https://" : "http://") + endpoint.authority) else {
                answers[endpoint] = .failure(.init("it is not a TCP address"))
                continue
            }
            var request = HTTP1ClientRequest("GET", ClusterTimeline.path)
            if let token, usesTLS(endpoint) || !requiresTLS {
                request = HTTP1ClientRequest("GET", ClusterTimeline.path, headers: [("Authorization", token)])
            }
            (request.deadline, request.lookupTimeout) = (patience, patience)
            http.send(request, to: [url], bodyBytesMax: 8 << 20) { answers[endpoint] = ClusterTimeline.answer($0) }
        }
        while answers.count < distinct.count { client.loop.turn() }
        return answers
    }
}

extension CommandContext {
    /// For the members' HTTP pages, with the client's certificates.
    func httpDialer(_ client: BlockingClient) throws(ExitError) -> Dialer {
        let dialer: Dialer
        do throws(ClientError) { dialer = try client.configuration.security.makeDialer(application: nil) } catch {
            throw .arguments(error.description)
        }
        return text("discovery-srv").isEmpty || bool("insecure-discovery") ? dialer : dialer.expecting(text("discovery-srv"))
    }
}
