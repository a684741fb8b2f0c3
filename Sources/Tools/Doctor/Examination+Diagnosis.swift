import CommandLine
import EtcdBase
import EtcdHTTP
import EtcdSystem

extension Examination {
    /// Observes for at least `time`, and judges. Throws if the cluster could not be examined.
    package func diagnose(for time: Interval, limits: Diagnosis.Limits, ignoring ignored: [Finding.Name] = []) throws(ExitError) -> Diagnosis {
        var facts = try run(for: time) { Diagnosis($0, limits: limits).wantsMoreTime }
        var diagnosis = Diagnosis(facts, limits: limits)
        if let leaking = diagnosis.findings.first(where: { $0.name == .leakingWatchers })?.members.first, refusesWatchList(leaking) {
            facts.watchListNeedsLogin = true
            diagnosis = Diagnosis(facts, limits: limits)
        }
        diagnosis.findings.removeAll { ignored.contains($0.name) }
        let failure = "no endpoint lists the members: " + (facts.listFailure ?? "")
        if facts.members.isEmpty {
            // These causes can be seen without a member list.
            guard diagnosis.findings.contains(where: { $0.name == .certificateExpired || $0.name == .fenced }) else {
                throw ExitError(ExitError.Status.badConnection, DoctorReport.printable(failure))
            }
            for check in OmittedChecks.Check.allCases where check != .certificates { diagnosis.omit(check, for: nil, failure) }
        }
        if !options.visitsPeerPorts { diagnosis.omit(.access, for: nil, "only `etcdctl doctor` checks whether the peer ports are open") }
        return diagnosis
    }

    private func refusesWatchList(_ member: UInt64) -> Bool {
        guard let address = survey.route(to: member), address.objection == nil else { return false }
        var isRefused: Bool?
        fetch("/debug/watches", at: address) { isRefused = (try? $0.get())?.status == 403 }
        survey.wait(until: Clock.now + patience) { isRefused != nil }
        return isRefused == true
    }
}
