import CommandLine
import Doctor
import EtcdBase
import EtcdClientCore
import EtcdSystem
import EtcdWire
import KeyTools
import TextFormats

/// `etcdctl doctor`: its flags, its exit status and its report.
///
/// Exit status 1 (`etcdctl doctor`): The command found at least one problem. With `--bundle`, the archive's file cannot be written.
///
/// Exit status 2 (`etcdctl doctor`): The cluster could not be examined.
enum DoctorCommand {
    static var command: Command {
        Command.v3(
            "doctor", "Diagnose problems in a cluster, and suggest fixes",
            text: """
                Finds all members from one endpoint, and checks the quorum, disks, links, lag, space, hashes, certificates, watchers,
                clocks, versions and access. It changes no data and shows no values. It lists the checks that it could not run.
                The exit status is 0 if there are no findings, 1 if there are any, and 2 if the cluster could not be examined.

                With --bundle, it writes the findings and each member's status, timeline, metrics and profiles to an archive for a bug
                report. The exit status is then 0 if the archive was written.
                """,
            examples: """
                etcdctl doctor
                etcdctl doctor --ignore=open-cluster,mixed-versions -w json
                etcdctl doctor --bundle bundle.tar.gz
                """,
            flags: [
                .duration("observe", default: "5s", "how long to observe the members; extended by up to --command-timeout if a result is in doubt"),
                .string("bundle", "write a .tar.gz archive for a bug report to this file; - is standard output"),
                .string("ignore", "names of findings to leave out, separated by commas"),
                .duration("slow-disk", default: "25ms", "sync latency above which a disk is slow enough to report"),
                .duration("slow-link", default: "100ms", "round trip time between two members above which their link is reported as slow"),
                .int("certificate-days", default: 14, "report certificates that expire within this many days"),
                .int("max-watchers", default: 10_000, "number of watchers on one member that is reported as a leak"),
            ], run: run)
    }

    private static func run(_ context: CommandContext) throws(ExitError) {
        let (limits, ignored) = (try limits(context.invocation), try ignored(context.text("ignore")))
        let time = context.invocation.duration("observe")
        guard time >= .milliseconds(500), time <= .seconds(3600) else { throw .arguments("--observe is \(time.text); give between 500ms and 1h") }
        let bundleOutput: BundleOutput? = context.invocation.isGiven("bundle") ? try BundleOutput(context.text("bundle")) : nil
        context.printsData = bundleOutput?.isStandardOutput ?? false
        let examination = try examination(context)
        guard context.output.format == .simple || context.output.format == .table || context.output.format == .json else {
            throw context.output.unsupported
        }
        func diagnose() throws(ExitError) -> Diagnosis { try examination.diagnose(for: time, limits: limits, ignoring: ignored) }
        if let bundleOutput { return try writeBundle(to: bundleOutput, context, examination, time: time, diagnose) }
        let diagnosis = try diagnose()
        let report = DoctorReport(diagnosis)
        try context.output.print(simple: { report.text }, fields: { "" }, table: { report.table }, json: { Output.jsonObject(report.writeFields) })
        try StandardStreams.checkOutput()
        if diagnosis.hasFindings { throw .status(ExitError.Status.error) }
    }

    private static func writeBundle(
        to output: BundleOutput, _ context: CommandContext, _ examination: Examination, time: Interval, _ diagnose: () throws(ExitError) -> Diagnosis
    ) throws(ExitError) {
        let hasLoginInURL: Bool = context.endpoints.contains { $0.text.contains("@") && !$0.text.hasPrefix("unix") }
        guard !hasLoginInURL else { throw .arguments("an endpoint contains a login, which the archive would show; remove it, and use --user") }
        let diagnosis: Result<Diagnosis, ExitError> = Result(catching: diagnose)
        if case .failure(let error) = diagnosis, error.message.contains("authentication failed") { throw error }
        var bundle: DoctorBundle = BundleCollector(examination).collect(for: time)
        switch diagnosis {
        case .success(let diagnosis): bundle.add(diagnosis, json: Output.jsonObject(DoctorReport(diagnosis).writeFields))
        case .failure(let error):
            guard !bundle.files.isEmpty else { throw error }
            bundle.noteMissingFindings(error.message)
        }
        try output.write(bundle)
        if output.isStandardOutput { return Terminal.error(bundle.summary) }
        Terminal.print("Bundle saved at \(output.name)\n\(bundle.summary)")
    }

    private static func examination(_ context: CommandContext) throws(ExitError) -> Examination {
        let client = try context.quietClient()
        var options = Examination.Options(patience: context.invocation.duration("command-timeout"), dialer: try context.httpDialer(client))
        options.showsProgress = true
        return Examination(client, options)
    }

    private static func limits(_ flags: Invocation) throws(ExitError) -> Diagnosis.Limits {
        func positive(_ name: String, _ value: Double) throws(ExitError) -> Double {
            guard value > 0 else { throw .arguments("--\(name) is \(flags.printed(name)); it must be above 0. To leave out a finding, use --ignore") }
            return value
        }
        var limits = Diagnosis.Limits()
        limits.syncSeconds = try positive("slow-disk", flags.seconds("slow-disk"))
        limits.roundTripSeconds = try positive("slow-link", flags.seconds("slow-link"))
        limits.certificateSeconds = try positive("certificate-days", Double(flags.int("certificate-days"))) * 86_400
        limits.watchers = try positive("max-watchers", Double(flags.int("max-watchers")))
        return limits
    }

    private static func ignored(_ list: String) throws(ExitError) -> [Finding.Name] {
        try list.split { $0 == "," || $0 == " " }.map { word throws(ExitError) in
            if let name = Finding.Name(rawValue: String(word)) { return name }
            let names = Finding.Name.allCases.map(\.rawValue).joined(separator: ", ")
            throw .arguments("--ignore has \(GoText.quote(String(word))), which is not a known finding; the names are \(names)")
        }
    }
}
