import EtcdBase
import EtcdSystem
import Exploration
import Glibc
import Simulation
#if PLANTED_BUGS
    import Synchronization
#endif

/// `etcd-sim`: runs seed after seed, shows progress, and prints the history of the first seed that fails.
struct SimulatorProgram {
    let arguments: [String]
    private var coverage = Coverage()
    private var seeds = 0
    private var events = 0
    private var failed: [Run] = []
    private let began = Clock.now
    private var nextProgress = Clock.now

    init(_ arguments: [String]) { self.arguments = arguments }

    mutating func run() -> Never {
        if arguments.first == "explore" {
            let scenarios: [any ExplorableScenario] = RaftScenario.all + HistoryModel.all
            exit(ExploreCommand(scenarios).run(arguments.dropFirst(), plant: plant, say: { print($0) }, complain: complain))
        }
        let wanted: SimulatorArguments
        do throws(SimulatorArguments.Mistake) { wanted = try SimulatorArguments(arguments) } catch {
            if error.text.isEmpty {
                print(SimulatorArguments.usage)
                exit(0)
            }
            complain(error.text)
            exit(2)
        }
        if let bug = wanted.bug { plant(bug) }
        CrashNotice.install()
        var seed = wanted.first
        while seed <= wanted.last ?? .max {
            if let limit = wanted.limit, Clock.now - began > limit { break }
            CrashNotice.set("seed \(seed) has crashed; repeat it with: \(command(repeating: seed, wanted))")
            let run = Run(wanted.options(seed: seed))
            note(run)
            if wanted.checksDeterminism { compare(run, wanted) }
            if !run.violations.isEmpty {
                report(run, wanted)
                failed.append(run)
                if !wanted.keepsGoing { break }
            }
            if !wanted.isQuiet { progress(isLast: false) }
            seed += 1
        }
        progress(isLast: true)
        if let path = wanted.report { writeReport(path) }
        exit(failed.isEmpty ? 0 : 1)
    }

    private mutating func note(_ run: Run) {
        seeds += 1
        events += run.events
        coverage.add(run.coverage)
    }

    private func plant(_ name: String) {
        #if PLANTED_BUGS
            guard let bug = PlantedBug(name: name) else {
                complain("--bug \(name): choose from \(PlantedBug.allCases.map { "\($0)" }.joined(separator: ", "))")
                exit(2)
            }
            PlantedBug.active.store(bug.rawValue, ordering: .relaxed)
        #else
            complain("--bug \(name): this build contains no planted bugs; build with `-Xswiftc -DPLANTED_BUGS`")
            exit(2)
        #endif
    }

    private func compare(_ run: Run, _ wanted: SimulatorArguments) {
        let again = Run(wanted.options(seed: run.seed))
        guard again.traceHash != run.traceHash || again.events != run.events else { return }
        complain(
            "seed \(run.seed) is not reproducible: \(run.events) events, trace \(hex(run.traceHash)); then \(again.events), \(hex(again.traceHash))")
        exit(1)
    }

    // MARK: Output

    /// Runs the failing seed again, to print its history.
    private func report(_ run: Run, _ wanted: SimulatorArguments) {
        var options = wanted.options(seed: run.seed)
        options.historyLines = wanted.historyLines
        let again = Run(options)
        print("\nseed \(run.seed) (\(run.profile.rawValue)), \(run.members) members, failed at \(run.length.seconds) s of virtual time")
        print(again.history ?? "")
        print("repeat it with: \(command(repeating: run.seed, wanted))")
        // A crash in a later seed must not lose this report.
        fflush(nil)
    }

    private func command(repeating seed: UInt64, _ wanted: SimulatorArguments) -> String {
        let flags = [
            wanted.profile.map { " --profile \($0.rawValue)" }, wanted.founders.map { " --members \($0)" }, wanted.bug.map { " --bug \($0)" },
        ].compactMap { $0 }.joined()
        return "etcd-sim run --seed \(seed) --time \(wanted.duration.nanoseconds / 1_000_000_000)s\(flags)"
    }

    /// Whether this build evaluates `assert`. An optimized build does so only with `-assert-config Debug`.
    private var hasAssertions: Bool {
        var isEvaluated = false
        func evaluate() -> Bool {
            isEvaluated = true
            return true
        }
        assert(evaluate())
        return isEvaluated
    }

    private mutating func progress(isLast: Bool) {
        guard isLast || Clock.now >= nextProgress else { return }
        nextProgress = Clock.now + .seconds(1)
        let seconds = max(0.001, (Clock.now - began).seconds)
        let sites = FaultSite.allCases.count
        let kinds = FaultKind.allCases.filter { coverage.faults[$0.rawValue] > 0 }
            .map { "\($0.name) \(coverage.faults[$0.rawValue])" }.joined(separator: ", ")
        let line =
            "\(seeds) seeds, \(failed.count) failed, \(Int(seconds)) s, \(Int(Double(events) / seconds)) events/s, "
            + "\(coverage.faultsTotal) faults, sites passed \(coverage.sitesPassed)/\(sites), ended at \(coverage.sitesEnded)/\(sites)"
        if isLast {
            print("\(isatty(1) == 1 ? "\r" : "")\(line)")
            print("faults: \(kinds)")
            print("snapshots received \(coverage.snapshotsInstalled), entries applied \(coverage.applied), requests \(coverage.requests)")
            print("assertions: \(hasAssertions ? "on" : "off")")
        } else if isatty(1) == 1 {
            print("\r\(line)", terminator: "")
            fflush(nil)
        }
    }

    private func complain(_ text: String) {
        let line = Array("etcd-sim: \(text)\n".utf8)
        _ = unsafe line.withUnsafeBytes { bytes in unsafe write(2, bytes.baseAddress, bytes.count) }
    }

    private func hex(_ number: UInt64) -> String { String(number, radix: 16) }

    // MARK: The report

    private func writeReport(_ path: String) {
        var text = "{\"seeds\":\(seeds),\"events\":\(events),\"seconds\":\((Clock.now - began).seconds),\"failed\":["
        text += failed.map { run in
            "{\"seed\":\(run.seed),\"profile\":\"\(run.profile.rawValue)\",\"violation\":\(quoted(run.violations.first?.description ?? ""))}"
        }.joined(separator: ",")
        text += "],\"faults\":{"
        text += FaultKind.allCases.map { "\"\($0.name)\":\(coverage.faults[$0.rawValue])" }.joined(separator: ",")
        text += "},\"sites\":{"
        text += FaultSite.allCases.map { site in
            "\"\(site.name)\":{\"passed\":\(coverage.passed[site.rawValue]),\"ended\":\(coverage.ended[site.rawValue])}"
        }.joined(separator: ",")
        text += "},\"snapshotsReceived\":\(coverage.snapshotsInstalled),\"entriesApplied\":\(coverage.applied),\"requests\":\(coverage.requests)}\n"
        guard let file = unsafe fopen(path, "w") else { return complain("cannot write \(path)") }
        _ = unsafe fputs(text, file)
        unsafe fclose(file)
    }

    private func quoted(_ text: String) -> String {
        var buffer = ByteBuffer()
        buffer.append(jsonString: text)
        return String(decoding: buffer.span.array, as: UTF8.self)
    }
}
