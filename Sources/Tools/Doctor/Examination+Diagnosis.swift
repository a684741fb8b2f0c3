import CommandLine
import EtcdBase

extension Examination {
    /// Observes for at least `time`, and judges. Throws if the cluster could not be examined.
    package func diagnose(for time: Interval, limits: Diagnosis.Limits, ignoring ignored: [Finding.Name] = []) throws(ExitError) -> Diagnosis {
        let facts = try run(for: time) { Diagnosis($0, limits: limits).wantsMoreTime }
        var diagnosis = Diagnosis(facts, limits: limits)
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
}
