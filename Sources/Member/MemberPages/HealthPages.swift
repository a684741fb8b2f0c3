import EtcdBase
import EtcdHTTP
import EtcdSystem
import EtcdWire
import Membership
import Replica
import Service

/// `/health`, as older tools ask it, and `/livez` and `/readyz`.
package struct HealthPages {
    private let replica: any ReplicaAccess
    private let metrics: HealthMetrics
    /// Why the member's pod is not ready, if it runs in one.
    private let podObjection: () -> String?

    package init(_ replica: any ReplicaAccess, _ metrics: HealthMetrics, podObjection: @escaping () -> String?) {
        self.podObjection = podObjection
        self.replica = replica
        self.metrics = metrics
    }

    package var routes: [HTTPRoute] {
        [HTTPRoute("/health", health)]
            + HealthCheckList.all.flatMap { list in
                [HTTPRoute(list.path) { check(list, list.checks, $0, $1) }]
                    + list.checks.map { one in HTTPRoute("\(list.path)/\(one.rawValue)") { check(list, [one], $0, $1) } }
            }
    }

    private func health(_ request: HTTPRequest, _ reply: PageReply) {
        let isSerializable = request.queryValues("serializable").first == "true"
        let excluded = request.queryValues("exclude")
        let status = replica.status
        if let alarm = status.alarms.lazy.map({ $0.name ?? "UNKNOWN" }).first(where: { !excluded.contains($0) }) {
            return answerHealth(reply, failure: "ALARM \(alarm)")
        }
        // The replica's refusal says why there is none.
        if !isSerializable, status.leader == .zero, status.service != .diverged, !status.service.isFenced {
            return answerHealth(reply, failure: "RAFT NO LEADER")
        }
        replica.ask(ReplicaQuestion(isSerializable ? .probeSerializable : .probeLinearizable), for: reply) { answer in
            if case .failure(_, let text) = answer { answerHealth(reply, failure: "RANGE ERROR:\(text)") } else { answerHealth(reply) }
        }
    }

    private func answerHealth(_ reply: PageReply, failure: String? = nil) {
        (failure == nil ? metrics.successes : metrics.failures).add()
        var json = JSONWriter(.go)
        json.open()
        json.field("health", always: failure == nil ? "true" : "false")
        json.field("reason", always: failure ?? "")
        json.close()
        let body = json.take()
        guard failure != nil else { return reply.send(200, "text/plain; charset=utf-8", body) }
        reply.sendText(503, body.string + "\n")
    }
}

/// The checks under `/livez` or `/readyz`: all of them at the path itself, each at a path of its own.
struct HealthCheckList: Sendable {
    enum Check: String, Sendable {
        case dataCorruption = "data_corruption"
        case serializableRead = "serializable_read"
        case linearizableRead = "linearizable_read"
        case nonLearner = "non_learner"
    }

    let path: String
    /// The replica's read that decides; the others need no waiting.
    let read: RequestMethod
    let checks: [Check]

    static let all = [
        HealthCheckList(path: "/livez", read: .probeSerializable, checks: [.serializableRead]),
        HealthCheckList(
            path: "/readyz", read: .probeLinearizable, checks: [.dataCorruption, .serializableRead, .linearizableRead, .nonLearner]),
    ]
}

extension HealthPages {
    private func check(_ list: HealthCheckList, _ checks: [HealthCheckList.Check], _ request: HTTPRequest, _ reply: PageReply) {
        let excluded = request.queryValues("exclude")
        let isVerbose = !request.queryValues("verbose").isEmpty
        let wanted = checks.filter { !excluded.contains($0.rawValue) }
        replica.ask(ReplicaQuestion(list.read), for: reply) { answer in
            var readFailure: String?
            if case .failure(_, let text) = answer { readFailure = text }
            var results = wanted.map { (name: $0.rawValue, failure: failure(of: $0, list, readFailure)) }
            for result in results { metrics.checked(result.name, under: list.path, isHealthy: result.failure == nil) }
            let includesPod: Bool = request.path == "/readyz" && !excluded.contains("pod")
            if includesPod, let objection = podObjection() { results.append(("pod", objection)) }
            report(reply, results, isVerbose)
        }
    }

    private func failure(of check: HealthCheckList.Check, _ list: HealthCheckList, _ readFailure: String?) -> String? {
        switch check {
        case .dataCorruption: replica.status.alarms.contains { $0.kind == Alarms.corrupt } ? "alarm activated: CORRUPT" : nil
        // The linearizable read may also fail for want of a leader, which the local one does not need.
        case .serializableRead: list.read == .probeSerializable || replica.status.service != .serving ? readFailure : nil
        case .linearizableRead: readFailure
        case .nonLearner: replica.status.isMereLearner ? "not supported for learner" : nil
        }
    }

    private func report(_ reply: PageReply, _ results: [(name: String, failure: String?)], _ isVerbose: Bool) {
        let lines = results.map { result in
            if let failure = result.failure { "[-]\(result.name) failed: \(failure)\n" } else { "[+]\(result.name) ok\n" }
        }.joined()
        let isHealthy = results.allSatisfy { $0.failure == nil }
        reply.sendText(isHealthy ? 200 : 503, isHealthy ? (isVerbose ? lines + "ok\n" : "ok\n") : lines)
    }
}
