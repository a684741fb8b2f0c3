import CommandLine
import Doctor
import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import KeyTools
import TextFormats

enum CheckDatascale {
    private struct Load {
        let keys: Int
        let clients: Int
    }

    private static let valueBytes = 1024

    static var command: Command {
        Command.v3(
            "datascale [options]", "Store many keys, and measure how much memory a member uses for them",
            text: """
                Stores 10,000 (s), 100,000 (m), 1,000,000 (l) or 3,000,000 (xl) values of 1 KiB, and deletes them afterwards.
                Measurements come from /metrics on the first endpoint.
                """, examples: "etcdctl check datascale --load=s", flags: CheckSteps.flags(prefix: "/etcdctl-check-datascale/")
        ) { context throws(ExitError) in
            let load = try CheckSteps.load(
                context, small: Load(keys: 10_000, clients: 50), medium: Load(keys: 100_000, clients: 200),
                large: Load(keys: 1_000_000, clients: 500), extraLarge: Load(keys: 3_000_000, clients: 1000))
            let client = try context.client()
            let prefix = context.text("prefix")
            try CheckSteps.refuseUsedPrefix(prefix, client, remedy: "etcdctl del --prefix \(prefix)")
            let endpoint = context.endpoints[0]
            let before = try memory(endpoint, client)
            Terminal.print(
                "Start data scale check for work load [\(load.keys) key-value pairs, \(valueBytes) bytes per key-value, "
                    + "\(load.clients) concurrent clients].\n")
            let writes = run(load, client, prefix)
            let after = try memory(endpoint, client)
            try CheckSteps.cleanUp(prefix, context, client)
            guard writes.errors.isEmpty else {
                writes.printErrors()
                throw .status(ExitError.Status.error)
            }
            let used = max(0, after - before) / (1024 * 1024)
            Terminal.print("PASS: Approximate system memory used : \(GoText.fixed(used, 2)) MB.\n")
        }
    }

    private static func run(_ load: Load, _ client: BlockingClient, _ prefix: String) -> CheckLoad {
        let writes = CheckLoad(client, prefix: prefix, valueBytes: valueBytes, clients: load.clients)
        var sent = 0
        CheckSteps.run(client, total: load.keys) { now in
            if writes.done >= load.keys { return nil }
            while sent < load.keys, writes.hasRoom {
                writes.put()
                sent += 1
            }
            return (writes.done, now + .milliseconds(100))
        }
        return writes
    }

    /// The server's memory according to its /metrics, in bytes.
    private static func memory(_ endpoint: Endpoint, _ client: BlockingClient) throws(ExitError) -> Double {
        let security = client.configuration.security
        let text = endpoint.text.contains("://") ? endpoint.text : (security.isDefault ? "https://" : "http://") + endpoint.text
        do throws(HTTP1ClientFailure) {
            guard let url = try? TransportURL(text) else { throw HTTP1ClientFailure(.connect, "not a URL") }
            guard let dialer = try? security.makeDialer(application: nil) else { throw HTTP1ClientFailure(.connect, "TLS cannot be used") }
            var request = HTTP1ClientRequest("GET", "/metrics")
            request.limitSilence(to: .seconds(10))
            let page: PooledHTTPClient.Response = try PooledHTTPClient.sendNow(request, to: [url], dialer: dialer, bodyBytesMax: .max).get()
            guard page.status == 200 else { throw HTTP1ClientFailure(.malformed, "HTTP status \(page.status)") }
            if let bytes = ScrapedMetrics(page: page.body.array)[.residentMemory] { return bytes }
            throw HTTP1ClientFailure(.malformed, "it has no \(ScrapedMetrics.Name.residentMemory.rawValue)")
        } catch {
            throw ExitError(ExitError.Status.error, "could not read the memory of \(endpoint) from \(text)/metrics: \(error)")
        }
    }
}
