import CommandLine
import Doctor
import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import EtcdWire
import KeyTools

/// Has a `MemberSurvey` fetch the members' timelines. It continues without a login or the member list, since a lost quorum may deny both.
/// The client's thread.
struct TimelineQuestions {
    private let context: CommandContext
    private let client: BlockingClient
    private let patience: Interval

    init(_ context: CommandContext) throws(ExitError) {
        self.context = context
        client = try context.quietClient()
        patience = context.invocation.duration("command-timeout")
    }

    func run() throws(ExitError) -> ClusterTimeline {
        let token: String? = try signIn()
        let list: Result<[Etcdserverpb.Member], ClientError> = listMembers(token: token)
        let members: [Etcdserverpb.Member] = (try? list.get()) ?? []
        let given: [Endpoint] = context.endpoints
        let answers: [Endpoint: ClusterTimeline.Answer] = try ask(members, token: token)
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
            let mayNeedLogin: Bool = token == nil && error.code != GRPCCode.failedPrecondition
            let cure: String = mayNeedLogin ? "log in with --user, or give all members in --endpoints" : "give all members in --endpoints"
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
        let channel = Channel(client.loop, client.configuration.withoutUser(token: token))
        defer { channel.close() }
        do throws(ClientError) {
            let list = try client.call(.memberList, Etcdserverpb.MemberListRequest(), returning: Etcdserverpb.MemberListResponse.self, on: channel)
            guard list.header != nil else { throw ClientError(code: GRPCCode.failedPrecondition, message: "a proxy lists only itself") }
            return .success(list.members.ordered { ($0.name, $0.id) < ($1.name, $1.id) })
        } catch { return .failure(error) }
    }

    private func ask(_ members: [Etcdserverpb.Member], token: String?) throws(ExitError) -> [Endpoint: ClusterTimeline.Answer] {
        let http = PooledHTTPClient(client.loop, dialer: try context.httpDialer(client))
        defer { http.close() }
        let survey = MemberSurvey(client, MemberSurvey.Options())
        let requiresTLS: Bool = context.endpoints.contains(where: client.configuration.usesTLS)
        var answers: [Endpoint: ClusterTimeline.Answer] = [:]
        for address in survey.addresses + survey.follow(members) {
            var request = HTTP1ClientRequest("GET", ClusterTimeline.path)
            if let token, client.configuration.usesTLS(address.endpoint) || !requiresTLS { request.headers.append(("Authorization", token)) }
            request.deadline = patience
            survey.fetch(request, at: address, with: http, patience: patience) { answers[address.endpoint] = ClusterTimeline.answer($0) }
        }
        survey.wait { answers.count == survey.addresses.count }
        return answers
    }
}
