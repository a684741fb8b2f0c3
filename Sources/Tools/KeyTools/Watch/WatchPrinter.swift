import CommandLine
import EtcdClientCore
import EtcdWire
import TextFormats

/// Prints the responses of a watch, and runs a program for each event.
///
/// Exit status 5 (`etcdctl watch`): The member cancelled the watch, for example because the requested revision has been compacted.
final class WatchPrinter {
    private let output: Output
    private let program: [String]
    private let end: (ExitError) -> Void
    /// More responses may arrive in the turn in which the program has failed.
    private var hasFailed = false

    /// `end` is called when no more responses will come.
    init(_ output: Output, _ program: [String], end: @escaping (ExitError) -> Void) {
        self.output = output
        self.program = program
        self.end = end
    }

    /// `isFinal`: the response is a cancellation that ends the command.
    func received(_ response: Etcdserverpb.WatchResponse, isFinal: Bool) {
        guard !hasFailed else { return }
        do throws(ExitError) {
            if response.canceled {
                Terminal.error("watch was canceled (\(WatchCanceled(response).reason))\n")
            } else if response.events.isEmpty {
                Terminal.print("progress notify: \(response.header?.revision ?? 0)\n")
            }
            try output.print(response, json: { self.write(response, &$0) }, keys: { $0.add(response) })
            try runProgram(response)
        } catch {
            hasFailed = true
            return end(error)
        }
        if isFinal { end(ExitError(ExitError.Status.interrupted, "watch is canceled by the server")) }
    }

    func failed(_ error: ClientError) {
        if error.isRefusedLogin { return end(error.exit) }
        Terminal.error("watch was canceled (\(error))\n")
        end(ExitError(ExitError.Status.interrupted, "watch is canceled by the server"))
    }

    private func write(_ response: Etcdserverpb.WatchResponse, _ json: inout JSONWriter) {
        json.open()
        json.field("Header", always: response.header ?? .init())
        json.list("Events", values: response.events) { $1.value($0) }
        json.field("CompactRevision", always: response.compactRevision)
        json.field("Canceled", always: response.canceled)
        json.field("Created", always: response.created)
        if OutputVersion.current >= .v37 { json.field("CancelReason", always: response.cancelReason) }
        json.close()
    }

    private func runProgram(_ response: Etcdserverpb.WatchResponse) throws(ExitError) {
        guard !program.isEmpty else { return }
        for event in response.events {
            let variables = [
                "ETCD_WATCH_REVISION=\(response.header?.revision ?? 0)", "ETCD_WATCH_EVENT_TYPE=\(GoText.quote(event.type.description))",
                "ETCD_WATCH_KEY=\(GoText.quote(event.kv?.key ?? []))", "ETCD_WATCH_VALUE=\(GoText.quote(event.kv?.value ?? []))",
            ]
            guard let problem = Subprocess.run(program, environment: variables) else { continue }
            let name = program.map { GoText.quote($0) }.joined(separator: " ")
            Terminal.error("command [\(name)] error (\(problem))\n")
            throw .status(ExitError.Status.error)
        }
    }
}
