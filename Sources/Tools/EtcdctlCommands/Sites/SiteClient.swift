import CommandLine
import Doctor
import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import EtcdWire
import KeyTools
import TextFormats

/// Calls sitepb.Sites at the members that a `MemberSurvey` finds, and chooses one for each step. It never logs in, because that needs a quorum.
final class SiteClient {
    typealias Answer = MemberSurvey.Answer<Sitepb.SiteResponse>

    /// A member that has answered.
    struct Found {
        let endpoint: Endpoint
        let state: Sitepb.MemberState
    }

    /// For how long a command goes on without progress.
    let patience: Interval
    let began: Instant = Clock.now
    /// Of the last poll, by id.
    private(set) var found: [UInt64: Found] = [:]
    /// Of the last poll. The sites may have different passwords.
    private(set) var refusals: [String] = []
    private(set) var members: [Etcdserverpb.Member] = []
    /// In the present poll, each of the given endpoints has answered or failed.
    var hasHeardGiven: Bool { !survey.given.contains { $0.isAwaited(mayBeSlow: false) } }
    /// The members that have answered at one of the given endpoints. They may have answered sooner at an advertised one.
    private(set) var named: Set<UInt64> = []
    private let client: BlockingClient
    let given: [Endpoint]
    private let survey: MemberSurvey
    private var chosen: Endpoint?
    /// The members that were asked without success, the latest last.
    private var passedOver: [Endpoint] = []

    static let pollTimeout: Interval = .seconds(2)

    init(_ context: CommandContext) throws(ExitError) {
        client = try context.client()
        guard context.output.format == .simple else { throw context.output.unsupported }
        patience = context.hasOwnTimeout ? context.invocation.duration("command-timeout") : .seconds(10)
        var options = MemberSurvey.Options(timeout: patience)
        options.signsIn = false
        survey = MemberSurvey(client, options)
        given = context.endpoints
    }

    static func failure(_ text: String) -> ExitError { ExitError(ExitError.Status.error, DoctorReport.printable(text)) }

    /// The text may have the names of members.
    func print(_ text: String) { Terminal.print(text.split(separator: "\n").map { DoctorReport.printable(String($0)) + "\n" }.joined()) }

    func pause(_ interval: Interval = .milliseconds(20)) { client.loop.pause(interval) }

    func member(_ id: UInt64) -> Etcdserverpb.Member { members.first { $0.id == id } ?? .with { $0.id = id } }

    func labels(_ ids: [UInt64]) -> String {
        ids.map { member($0).name.isEmpty ? GoText.hex($0) : member($0).name }.ordered().joined(separator: ", ")
    }

    func call(_ method: GRPCMethod, _ request: Sitepb.SiteRequest, at endpoint: Endpoint) throws(ClientError) -> Sitepb.SiteResponse {
        let address: SurveyAddress = survey.address(endpoint)
        return try survey.ask(method, survey.signed(request, for: address), at: address).get()
    }

    /// Why the password is not sent to this advertised URL; nil: it is.
    func objection(to endpoint: Endpoint) -> String? { survey.address(endpoint).objection }

    /// Asks all endpoints at the same time, and does not wait for an endpoint that refuses connections.
    func callAll(_ method: GRPCMethod, _ request: Sitepb.SiteRequest, at endpoints: [Endpoint]) -> [(Endpoint, Answer)] {
        var answers: [Endpoint: Answer] = [:]
        let addresses: [SurveyAddress] = Set(endpoints).map(survey.address)
        for address in addresses { survey.call(method, survey.signed(request, for: address), at: address) { answers[address.endpoint] = $0 } }
        // A given endpoint may belong to a member that is just starting.
        survey.wait { addresses.allSatisfy { answers[$0.endpoint] != nil || !given.contains($0.endpoint) && $0.hasFailedToConnect(mayBeSlow: true) } }
        return endpoints.compactMap { endpoint in answers[endpoint].map { (endpoint, $0) } }
    }

    /// Repeats the call while the reason for its failure may pass, at another member if need be. `site`: the member should be at that one.
    func insist(_ method: GRPCMethod, _ request: Sitepb.SiteRequest, at site: String?, until deadline: Instant) throws(ExitError)
        -> Sitepb.SiteResponse
    {
        while true {
            let endpoint: Endpoint = try choose(at: site)
            do throws(ClientError) { return try call(method, request, at: endpoint) } catch {
                guard Self.mayPass(error), Clock.now < deadline else { throw Self.failure(Self.text(error)) }
                if error.code != GRPCCode.aborted { chosen = nil }
            }
            pause()
        }
    }

    /// A member's refusal is a whole sentence, to which the code adds nothing.
    static func text(_ error: ClientError) -> String {
        [GRPCCode.aborted, GRPCCode.failedPrecondition].contains(error.code) ? error.message : error.description
    }

    static func mayPass(_ error: ClientError) -> Bool { [GRPCCode.aborted, GRPCCode.unavailable, GRPCCode.deadlineExceeded].contains(error.code) }

    func passOver() { if let endpoint = chosen.take() { passedOver.append(endpoint) } }

    private func choose(at site: String?) throws(ExitError) -> Endpoint {
        if let chosen { return chosen }
        func suits(_ one: Found) -> Bool { !one.state.shutOut && !one.state.lacksData && (site == nil || member(one.state.id).site == site) }
        try poll { found.values.contains(where: suits) }
        // A member that is behind may not know all others of its site.
        if site != nil { pollBriefly() }
        // Any other member says why it is not possible.
        func turn(_ one: Found) -> Int { passedOver.lastIndex(of: one.endpoint) ?? -1 }
        let all: [Found] = found.values.ordered { (turn($0), $1.state.appliedIndex, $0.state.id) < (turn($1), $0.state.appliedIndex, $1.state.id) }
        let endpoint: Endpoint = (all.first(where: suits) ?? all.first { member($0.state.id).site == site } ?? all[0]).endpoint
        chosen = endpoint
        return endpoint
    }

    /// A site that is silent must not hold up a takeover. So a member that answers late keeps its earlier answer.
    func pollBriefly() {
        let earlier: [UInt64: Found] = found
        try? poll(within: .milliseconds(200))
        found.merge(earlier) { new, _ in new }
    }

    /// A member of another site has answered, and names a leader.
    func mayBeLed(besides site: String) -> Bool { found.values.contains { member($0.state.id).site != site && $0.state.leader != 0 } }

    /// The time that a slow link adds to a poll. The nearest endpoint determines it, so that a distant site does not delay a takeover.
    private var allowance: Interval {
        survey.given.map(\.channel).filter { $0.hasMember || $0.isHandshaking }.map(\.connectAllowance).min() ?? .zero
    }

    /// Asks all members at once for their state. Throws if none answers.
    func poll(within timeout: Interval = pollTimeout, until isEnough: () -> Bool = { false }) throws(ExitError) {
        let start: Instant = Clock.now
        // No round trip is known before the first connection, which may take as long as --dial-timeout allows.
        var deadline: Instant {
            start + (members.isEmpty ? max(timeout, min(client.configuration.limits.dialTimeout, patience)) : timeout) + allowance
        }
        found = [:]
        survey.reset()
        defer { survey.reset() }
        survey.addresses.forEach(askState)
        survey.wait { isEnough() || Clock.now >= deadline || !survey.addresses.contains { $0.isAwaited(mayBeSlow: false) } }
        refusals = survey.addresses.filter { $0.failure.map(Self.mayPass) == false }.map { "\($0.endpoint) refuses: \(reason($0))" }.ordered()
        guard found.isEmpty else { return }
        throw Self.failure(
            (refusals.isEmpty ? "no member answers: " : "no member accepts the call: ")
                + survey.given.map { "\($0.endpoint): \(reason($0))" }.joined(separator: "; "))
    }

    private func askState(at address: SurveyAddress) {
        survey.call(.siteState, survey.signed(Sitepb.SiteRequest(), for: address), at: address, deadline: .distantFuture) { [self] (answer: Answer) in
            guard let response = try? answer.get(), let state = response.state, survey.file(response.header, from: address) != nil else { return }
            if given.contains(where: { $0.place == address.endpoint.place }) { named.insert(state.id) }
            if found[state.id] == nil { found[state.id] = Found(endpoint: address.endpoint, state: state) }
            members += response.members.filter { listed in !members.contains { $0.id == listed.id } }
            survey.follow(members).forEach(askState)
        }
    }

    private func reason(_ address: SurveyAddress) -> String {
        guard let error = address.failure, !error.isTimeout else {
            return address.channel.connectionError ?? "no answer within \(Self.pollTimeout.text)"
        }
        if error.code == GRPCCode.unimplemented { return "it is upstream etcd, which has no sites" }
        return error.description + (error.lacksUser ? "; give --user root" : "")
    }
}
