import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdCoordination
import EtcdSystem
import EtcdWire
import KeyTools

enum ElectCommand {
    static var command: Command {
        Command.v3(
            "elect [options] <election-name> [proposal]", "Take part in a leader election, or observe it",
            text: """
                With a proposal, the command waits until all earlier candidates are gone, prints the leader's key and the proposal, and
                remains the leader until it is interrupted. If its lease or key is lost, it exits with status 1.
                With -l, it prints each leader's key and proposal from now on.
                """,
            examples: """
                etcdctl elect scheduler "$(hostname)"
                etcdctl elect -l scheduler
                """, flags: [.bool("listen", "l", "print the leader, without becoming a candidate")]
        ) { context throws(ExitError) in
            let words = context.arguments
            guard (1...2).contains(words.count) else {
                throw .arguments("elect takes one election name argument and an optional proposal argument")
            }
            let listens = context.bool("listen")
            if words.count == 1, !listens { throw .arguments("no proposal argument but -l not set") }
            if words.count == 2, listens { throw .arguments("proposal given but -l is set") }
            let client = try context.lastingClient()
            if listens { try observe(words[0], client, context.output) } else { try campaign(words[0], words[1], client, context.output) }
        }
    }

    private static func campaign(_ name: String, _ proposal: String, _ client: BlockingClient, _ output: Output) throws(ExitError) {
        // limits.tsv, "session TTL of the client concurrency library".
        let session = try LeasedSession(client, seconds: 60)
        let request = V3electionpb.CampaignRequest.with {
            $0.name = Array(name.utf8)
            $0.lease = session.lease
            $0.value = Array(proposal.utf8)
        }
        let won: V3electionpb.CampaignResponse = try session.contend(for: request.name, .campaign, request)
        session.hold(won.leader?.key ?? [])
        try session.show(won.leader?.key ?? [], output)
        try session.holdUntilInterrupted(prefix: "elect: ")
    }

    private static func observe(_ name: String, _ client: BlockingClient, _ output: Output) throws(ExitError) {
        var isInterrupted = false
        Signals.block()
        let signals = try? Signals(client.loop) { _ in isInterrupted = true }
        defer { signals?.cancel() }
        var failure: ExitError?
        let run = CoordinationRun(client, .observe, V3electionpb.LeaderRequest.with { $0.name = Array(name.utf8) }) { news in
            switch news {
            case .message(let message):
                guard let leader = try? V3electionpb.LeaderResponse(decoding: message), let pair = leader.kv else { return }
                let shown = Etcdserverpb.RangeResponse.with {
                    $0.header = leader.header
                    $0.kvs = [pair]
                }
                do throws(ExitError) { try output.print(shown) { $0.add(shown) } } catch { failure = error }
            case .ended: failure = ExitError(ExitError.Status.error, "elect: observer lost")
            case .failed(let error): failure = error.exit
            }
        }
        while !isInterrupted, failure == nil { client.loop.turn() }
        run.cancel()
        if let failure { throw failure }
    }
}
