import CommandLine
import Doctor
import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import EtcdWire
import Gateway

/// Runs one examination at a time, on a thread of its own. All callers share its report, unless it may name keys: one with the right to
/// monitor need not be allowed to read them.
extension ClusterObserver {
    struct DoctorState {
        /// Not empty while an examination runs.
        fileprivate var waiting: [ClusterDesk.Done] = []
        /// The token with which the running or the last examination was made.
        fileprivate var token = ""
        fileprivate var last: (report: PlainAnswer, namesKeys: Bool, until: Instant)?
    }

    /// As `etcdctl doctor` without flags.
    private static let observation = Interval.seconds(5)
    private static let reportLifetime = Interval.seconds(300)

    func diagnose(as caller: Caller, isFresh: Bool, _ done: @escaping ClusterDesk.Done) {
        let isSameCaller = doctor.token == caller.token
        if !isFresh, let last = doctor.last, Clock.now < last.until, isSameCaller || !last.namesKeys { return done(last.report) }
        guard isSameCaller || doctor.waiting.isEmpty else {
            return wait(for: { [self] in doctor.waiting.isEmpty }) { [self] in diagnose(as: caller, isFresh: false, done) }
        }
        if !isSameCaller { (doctor.token, doctor.last) = (caller.token, nil) }
        doctor.waiting.append(done)
        guard doctor.waiting.count == 1 else { return }
        var client = settings.client
        // A learner does not list the members, and the configured endpoints may be down.
        let known = listed.members.compactMap { route(to: $0.id)?.endpoint }
        client.endpoints += known.filter { settings.objection(to: $0) == nil && !settings.client.endpoints.contains($0) }
        let isOwn = isOwnUser(caller)
        if !isOwn { client = client.withoutUser(token: caller.token.isEmpty ? nil : caller.token) }
        let work: @Sendable () -> Void = { [client, settings, inbox] in
            var namesKeys = false
            let report = ClusterObserver.examine(client, isOwnUser: isOwn, settings, namesKeys: &namesKeys)
            inbox.post(.diagnosed(report, namesKeys: namesKeys))
        }
        do throws(SystemError) { try Thread.start(name: "doctor", work).detach() } catch {
            diagnosed(Failure.answer(GRPCCode.resourceExhausted, error.description), namesKeys: false)
        }
    }

    func diagnosed(_ report: PlainAnswer, namesKeys: Bool) {
        doctor.last = report.status == 200 ? (report, namesKeys, Clock.now + Self.reportLifetime) : nil
        for done in exchange(&doctor.waiting, with: []) { done(report) }
    }

    private static func examine(_ configuration: ClientConfiguration, isOwnUser: Bool, _ settings: ClusterDesk.Settings, namesKeys: inout Bool)
        -> PlainAnswer
    {
        let client: BlockingClient
        do throws(ClientError) { client = try BlockingClient(configuration) } catch { return Failure.answer(error.code, error.message) }
        if !isOwnUser { client.metadata = [gatewayField.name: gatewayField.value] }
        var options = Examination.Options(patience: observation, dialer: settings.httpDialer)
        (options.visitsPeerPorts, options.isForConsole) = (false, true)
        options.objection = settings.objection
        let examination = Examination(client, options)
        defer { examination.close() }
        do throws(ExitError) {
            let diagnosis = try examination.diagnose(for: observation, limits: .init())
            let report = DoctorReport(diagnosis)
            namesKeys = diagnosis.isShortOfSpace
            return JSONWriter.answer { json in
                report.writeFields(&json)
                json.field("at", count: Int(Clock.wallMilliseconds))
            }
        } catch { return Failure.answer(GRPCCode.unavailable, error.message) }
    }
}
