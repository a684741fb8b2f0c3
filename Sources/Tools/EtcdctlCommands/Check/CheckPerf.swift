import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdSystem
import KeyTools

enum CheckPerf {
    struct Load {
        let writesPerSecond: Int
        let clients: Int
    }

    private static let seconds = 60

    static var command: Command {
        Command.v3(
            "perf [options]", "Write for a minute, and evaluate the performance",
            text: """
                Writes 150 (s), 1000 (m), 8000 (l) or 15000 (xl) values of 1 KiB per second, and deletes them afterwards. The load
                affects other clients of the cluster.
                """, examples: "etcdctl check perf --load=m", flags: CheckSteps.flags(prefix: "/etcdctl-check-perf/")
        ) { context throws(ExitError) in
            let load = try CheckSteps.load(
                context, small: Load(writesPerSecond: 150, clients: 50), medium: Load(writesPerSecond: 1000, clients: 200),
                large: Load(writesPerSecond: 8000, clients: 500), extraLarge: Load(writesPerSecond: 15000, clients: 1000))
            let client = try context.client()
            let prefix = context.text("prefix")
            try CheckSteps.refuseUsedPrefix(prefix, client, remedy: "'etcdctl del --prefix \(prefix)'")
            let begun = Clock.now
            let writes = run(load, client, prefix)
            let took = (Clock.now - begun).seconds
            try CheckSteps.cleanUp(prefix, context, client)
            let verdict = CheckVerdict(load, seconds: writes.seconds, over: took, hasErrors: !writes.errors.isEmpty)
            if !writes.errors.isEmpty {
                Terminal.print("FAIL: too many errors\n")
                writes.printErrors()
            }
            Terminal.print(verdict.text)
            guard verdict.isGood else { throw .status(ExitError.Status.error) }
        }
    }

    private static func run(_ load: Load, _ client: BlockingClient, _ prefix: String) -> CheckLoad {
        let writes = CheckLoad(client, prefix: prefix, valueBytes: 1024, clients: load.clients)
        let begun = Clock.now
        let end = begun + .seconds(Int64(seconds))
        let pause = Interval(nanoseconds: 1_000_000_000 / Int64(load.writesPerSecond))
        var nextAt = begun
        CheckSteps.run(client, total: seconds) { now in
            if now >= end, writes.running == 0 { return nil }
            while now < end, nextAt <= now, writes.hasRoom {
                writes.put()
                // A server that did not answer for a while does not get the missed writes later; only short pauses of this
                // process are made up for.
                nextAt = max(nextAt + pause, now - .milliseconds(100))
            }
            return (min(seconds, Int((now - begun).seconds)), now + .milliseconds(now < end ? 2 : 50))
        }
        return writes
    }
}
