import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdSystem
import KeyTools
import TextFormats

/// The common parts of the `check` commands: flags, sizes of the load, and the steps before and after it.
enum CheckSteps {
    static func flags(prefix: String) -> [CommandFlag] {
        [
            .string("load", default: "s", "how much: s, m, l or xl"),
            .string("prefix", default: prefix, "prefix of the test keys; no existing key may have it"),
            .bool("auto-compact", "discard the revision history afterwards, as `etcdctl compaction` does"),
            .bool("auto-defrag", "release the disk space afterwards, as `etcdctl defrag` does"),
        ]
    }

    /// The size that `--load` selects.
    static func load<Load>(_ context: CommandContext, small: Load, medium: Load, large: Load, extraLarge: Load) throws(ExitError) -> Load {
        switch context.text("load") {
        case "s", "small": return small
        case "m", "medium": return medium
        case "l", "large": return large
        case "xl", "xLarge": return extraLarge
        case let other: throw .feature("unknown load option \(other)")
        }
    }

    /// `remedy` is the end of the message, which differs between the checks.
    static func refuseUsedPrefix(_ prefix: String, _ client: BlockingClient, remedy: String) throws(ExitError) {
        var options = GetOptions()
        options.limit = 1
        let found = try attempt { () throws(ClientError) in try client.get(.prefix(Array(prefix.utf8)), options) }
        guard found.keyValues.isEmpty else {
            throw .input("prefix \(GoText.quote(prefix)) has keys. Delete with \(remedy) first")
        }
    }

    /// Turns the client's loop until `work` returns nil, and shows a bar of `total` steps with the number that `work` returns,
    /// five times a second.
    static func run(_ client: BlockingClient, total: Int, _ work: (Instant) -> (done: Int, turnUntil: Instant)?) {
        let begun = Clock.now
        var bar = CountBar(total: total, now: begun)
        Terminal.print(bar.line(now: begun))
        var shownAt = begun
        while let (done, limit) = work(Clock.now) {
            let now = Clock.now
            bar.set(done, now: now)
            if now - shownAt >= .milliseconds(200) {
                shownAt = now
                Terminal.print(bar.line(now: now))
            }
            client.loop.turn(until: limit)
        }
        bar.set(total, now: Clock.now)
        Terminal.print(bar.line(now: Clock.now, isFinal: true) + "\n")
    }

    /// Deletes the keys, then compacts and defragments if requested.
    static func cleanUp(_ prefix: String, _ context: CommandContext, _ client: BlockingClient) throws(ExitError) {
        // Each of these steps may take any time.
        client.waitWhileMemberLives()
        let deleted = try attempt { () throws(ClientError) in try client.delete(.prefix(Array(prefix.utf8))) }
        if context.bool("auto-compact") {
            let revision = deleted.header.revision
            Terminal.print("Compacting with revision \(revision)\n")
            try attempt { () throws(ClientError) in try client.compact(revision, physical: true) }
            Terminal.print("Compacted with revision \(revision)\n")
        }
        if context.bool("auto-defrag") {
            for endpoint in context.endpoints {
                Terminal.print("Defragmenting \(GoText.quote(endpoint.text))\n")
                try attempt { () throws(ClientError) in try client.defragment(endpoint) }
                Terminal.print("Defragmented \(GoText.quote(endpoint.text))\n")
            }
        }
    }
}
