import CommandLine
import Doctor
import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import EtcdWire
import KeyTools

enum TopCommand {
    static var command: Command {
        Command.v3(
            "top [options] [prefix]", "Show the busiest prefixes, users and addresses in the last few minutes",
            text: """
                Each member counts the reads and writes that its own clients send, and the numbers are summed over the endpoints. On a
                terminal, the lists are refreshed until Ctrl-C; otherwise they are printed once. With authentication, only root sees
                users and addresses. Upstream members do not collect these statistics.
                """,
            examples: """
                etcdctl top --cluster
                etcdctl top /registry/pods/ --depth=1 --sort-by=write-bytes --window=5m
                etcdctl top --once -w json
                """,
            flags: [
                .bool("cluster", "query all members of the cluster"), CommandContext.separatorFlag,
                .int("depth", default: 2, "number of levels below the prefix to group by"),
                .duration("window", default: "1m", "how far to look back, at most 5m; it is rounded up by at most 10s"),
                .string("sort-by", default: "operations", "order: operations, reads, writes, bytes, read-bytes or write-bytes"),
                .int("limit", default: 10, "maximum number of lines in each list (0: all)"), .bool("once", "print once, even on a terminal"),
                .duration("interval", default: "2s", "refresh interval; if set, the output is refreshed even without a terminal"),
            ]
        ) { context throws(ExitError) in
            let (request, view) = try parse(context)
            let client = try context.client()
            try UsageText.check(context.output)
            let isScreen = StandardStreams.isTerminal(1) && context.output.format != .json
            let refreshes = !context.bool("once") && (isScreen || context.invocation.isGiven("interval"))
            let endpoints = try context.endpointsOrCluster()
            var hasAnswered = false
            while true {
                let (traffic, failures) = ask(endpoints, request, client)
                hasAnswered = hasAnswered || !traffic.members.isEmpty
                // Moves to the top left corner, and clears the screen.
                if refreshes, isScreen, hasAnswered { Terminal.print("\u{1B}[H\u{1B}[J") }
                if !traffic.members.isEmpty { Terminal.print(traffic.printed(view, context.output)) }
                try StandardStreams.checkOutput()
                if let last = failures.last, !(refreshes && hasAnswered) {
                    for failure in failures.dropLast() { Terminal.error(failure.message + "\n") }
                    throw last
                }
                guard refreshes else { return }
                for failure in failures { Terminal.error(failure.message + "\n") }
                client.loop.pause(context.invocation.duration("interval"))
            }
        }.takingBytes.taking(atMost: 1)
    }

    private static func parse(_ context: CommandContext) throws(ExitError) -> (Usagepb.TopRequest, SummedTraffic.View) {
        var request = Usagepb.TopRequest()
        request.prefix = context.usageArgument(0)
        request.separator = try context.usageSeparator()
        request.depth = try context.int("depth", in: 1...1000)
        let (window, interval) = (context.invocation.seconds("window"), context.invocation.seconds("interval"))
        guard (1...300).contains(window) else { throw .arguments("--window is \(context.invocation.printed("window")), and must be from 1s to 5m") }
        guard interval >= 0.1 else { throw .arguments("--interval is \(context.invocation.printed("interval")), and must be at least 100ms") }
        request.seconds = Int64(window.rounded(.up))
        let order: [Int] = try context.usageChoice(
            "sort-by", ["operations": [0, 1], "reads": [0], "writes": [1], "bytes": [2, 3], "read-bytes": [2], "write-bytes": [3]])
        return (request, SummedTraffic.View(order: order, limit: Int(try context.int("limit", in: 0...Int64.max)), separator: request.separator))
    }

    private static func ask(_ endpoints: [Endpoint], _ request: Usagepb.TopRequest, _ client: BlockingClient) -> (SummedTraffic, [ExitError]) {
        var (traffic, failures) = (SummedTraffic(), [ExitError]())
        for endpoint in endpoints {
            do throws(ClientError) {
                traffic.add(try client.call(.top, request, on: client.channel(to: endpoint)))
            } catch  where error.code == GRPCCode.unimplemented {
                failures.append(
                    .feature(
                        "the member at \(endpoint) does not count its requests, because it runs upstream etcd; "
                            + "its /metrics has totals, and du and find work with it"))
            } catch {
                failures.append(ExitError(error.exit.status, "failed to get the traffic of endpoint \(endpoint) (\(error))"))
            }
        }
        return (traffic, failures)
    }
}
