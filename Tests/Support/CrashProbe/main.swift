// Fails in the way that its arguments name, for Tests/ProcessTests/Member/test_crash_reports.py. It is built like a release, and is not shipped.
// The builds with a sanitizer run it to check that bugs are reported.
//   crash-probe FAILURE [SITUATION]
import CommandLine
import Glibc

let words = Array(Swift.CommandLine.arguments.dropFirst())
guard let failure = words.first.flatMap(Failure.init), let situation = Situation(rawValue: words.count > 1 ? words[1] : "mainThread") else {
    StandardStreams.errorLine("crash-probe: give one of \(Failure.allCases), and optionally one of \(Situation.allCases)")
    exit(2)
}
if situation != .withoutReport { CrashReport.install() }
try situation.provoke(failure)
