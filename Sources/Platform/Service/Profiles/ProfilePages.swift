import CommandLine
import EtcdBase
import EtcdHTTP
import EtcdSystem
import Synchronization
import TextFormats

/// The pages under `/debug/pprof`. No thread or timer exists until a profile is requested. Loop's thread.
package enum ProfilePages {
    package static let path: String = "/debug/pprof"

    package static var routes: [HTTPRoute] { [path, path + "/*"].map { HTTPRoute($0, methods: [], answer) } }

    private static let secondsDefault: Int64 = 30
    private static let secondsMax: Int64 = 300
    private static let cpuWorker: ClientWorker = .init(name: "profile", queueMax: 1)
    private static let stackWorker: ClientWorker = .init(name: "stacks", queueMax: 16)

    private static let index: String = """
        /debug/pprof/profile?seconds=30   CPU profile, for `go tool pprof`
        /debug/pprof/goroutine            stacks of all threads, for `go tool pprof`
        /debug/pprof/goroutine?debug=2    stacks of all threads, as text

        """

    package static func answer(_ request: HTTPRequest, _ reply: PageReply) {
        switch request.path.dropFirst(path.count + 1) {
        case "": reply.sendText(200, index)
        case "profile": profileCPU(request, reply)
        case "goroutine": listStacks(request, reply)
        case let name: reply.send(failure(404, "\(Release.name) does not have this profile; \(replacement(for: name))"))
        }
    }

    private static func replacement(for name: Substring) -> String {
        switch name {
        case "heap", "allocs": "for memory use, see process_resident_memory_bytes and etcd_swift_supply_used in /metrics"
        case "block", "mutex", "threadcreate": "to see the threads and what they wait for, use /debug/pprof/goroutine?debug=2"
        case "trace": "use --enable-distributed-tracing for requests, or `perf sched record` for threads"
        case "cmdline": "to see the command line, use `ps`"
        case "symbol": "use /debug/pprof/profile, which includes the function names"
        default: "use /debug/pprof/profile or /debug/pprof/goroutine"
        }
    }

    private static func profileCPU(_ request: HTTPRequest, _ reply: PageReply) {
        let given: String = request.queryValues("seconds").first ?? ""
        guard let seconds = given.isEmpty ? 0 : Int64(given), (0...secondsMax).contains(seconds) else {
            let shown: String = GoText.quote(String(given.prefix(40)))
            return reply.send(failure(400, "the parameter seconds is \(shown); give a whole number from 1 to \(secondsMax)"))
        }
        let duration: Interval = .seconds(seconds == 0 ? secondsDefault : seconds)
        let hasStarted: Bool = PendingProfile.start(on: cpuWorker, for: reply) { cpuProfile(for: duration, $0) }
        // Go returns the same status.
        if !hasStarted { reply.send(failure(500, "CPU profiling is already in use; try again when the running profile has finished")) }
    }

    private static func cpuProfile(for duration: Interval, _ progress: PendingProfile.Progress) -> PlainAnswer {
        let start: Instant = Clock.now
        do throws(SystemError) {
            let counts: [ThreadStack: Int64] = try CPUSampler.sample(for: duration) { progress.isCancelled.load(ordering: .relaxed) }
            let measures: [PprofEncoder.Measure] = [
                .init(name: "samples", unit: "count"), .init(name: "cpu", unit: "nanoseconds", perSample: CPUSampler.period.nanoseconds),
            ]
            return attachment("profile", PprofEncoder.encode(counts, measures: measures, duration: Clock.now - start))
        } catch {
            return failure(500, "cannot take a CPU profile: \(error)")
        }
    }

    private static func listStacks(_ request: HTTPRequest, _ reply: PageReply) {
        let wantsText: Bool = request.queryValues("debug").first.flatMap { Int($0) } ?? 0 != 0
        let hasStarted: Bool = PendingProfile.start(on: stackWorker, for: reply) { _ in
            let stacks: [ThreadStack] = ThreadStack.ofOtherThreads()
            if wantsText { return text(200, stacks.map(\.text).joined(separator: "\n")) }
            let counts: [ThreadStack: Int64] = Dictionary(stacks.map { ($0, 1) }, uniquingKeysWith: +)
            return attachment("goroutine", PprofEncoder.encode(counts, measures: [.init(name: "goroutine", unit: "count")], duration: .zero))
        }
        if !hasStarted { reply.send(failure(503, "too many requests for stacks are waiting; try again")) }
    }

    private static func attachment(_ name: String, _ profile: [UInt8]) -> PlainAnswer {
        let headers: [(String, String)] = [("Content-Type", "application/octet-stream"), ("Content-Disposition", "attachment; filename=\"\(name)\"")]
        return PlainAnswer(status: 200, headers: headers, body: Bytes(profile))
    }

    private static func text(_ status: Int, _ text: String, _ further: [(String, String)] = []) -> PlainAnswer {
        let headers: [(String, String)] = [("Content-Type", "text/plain; charset=utf-8"), ("X-Content-Type-Options", "nosniff")]
        return PlainAnswer(status: status, headers: headers + further, body: Bytes(text))
    }

    /// `go tool pprof` shows the message only if the response has this header.
    private static func failure(_ status: Int, _ message: String) -> PlainAnswer { text(status, message + "\n", [("X-Go-Pprof", "1")]) }
}
