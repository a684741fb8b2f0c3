import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdSystem
import EtcdWire

/// The client of a command that makes many calls. Decides which failures are waited out: those of an election or a restart, and only once the
/// cluster has answered at all, because before that the mistake may be in the flags.
package final class PatientClient {
    package let client: BlockingClient
    private let patience: Interval
    private let hasOwnTimeout: Bool
    private var hasAnswered = false
    /// The signal by which the user has asked the command to stop. No failure is waited out after it.
    package var signal: Int32?

    package init(_ client: BlockingClient, commandTimeout: Double, hasOwnTimeout: Bool) {
        self.client = client
        self.hasOwnTimeout = hasOwnTimeout
        patience = .seconds(Int64(max(30, min(commandTimeout, 3600) * 3)))
    }

    /// `question` must be safe to repeat.
    package func ask<Answer>(_ question: (BlockingClient) throws(ClientError) -> Answer) throws(ClientError) -> Answer {
        let began = Clock.now
        while true {
            do throws(ClientError) {
                let answer = try askOnce(question)
                hasAnswered = true
                return answer
            } catch {
                guard hasAnswered, RetryRule.continuesJob(after: error) else { throw error }
                try pause(after: error, since: began)
            }
        }
    }

    /// Makes one attempt. Pages and batches are large, so the default timeout applies only to silence.
    func askOnce<Answer>(_ question: (BlockingClient) throws(ClientError) -> Answer) throws(ClientError) -> Answer {
        try client.limitingSilence(if: !hasOwnTimeout) { () throws(ClientError) in try question(client) }
    }

    /// Waits a moment, or throws the error if the attempts have gone on for too long.
    package func pause(after error: ClientError, since began: Instant) throws(ClientError) {
        guard signal == nil, Clock.now - began < patience else { throw error }
        // The pause grows with the outage, as in `Backoff`.
        client.loop.pause(min(max((Clock.now - began).divided(by: 4), .milliseconds(100)), .seconds(1)).jittered)
    }

    /// Nil if the key does not exist at that revision; 0 is the latest.
    func read(_ key: [UInt8], at revision: Int64 = 0) throws(ClientError) -> Mvccpb.KeyValue? {
        var options: GetOptions = GetOptions()
        options.revision = revision
        return try ask { client throws(ClientError) in try client.get(.key(key), options) }.message.kvs.first
    }

    /// The store's revision. The user must be allowed to read `key`.
    package func revision(reading key: [UInt8]) throws(ClientError) -> Int64 { try header(reading: key).revision }

    /// Of a linearizable read.
    package func header(reading key: [UInt8]) throws(ClientError) -> ResponseHeader {
        var options = GetOptions()
        options.countOnly = true
        return try ask { client throws(ClientError) in try client.get(.key(key), options) }.header
    }

    /// The error that ends the tool, with what to do about it.
    package static func explain(_ error: ClientError, then outcome: String) -> ExitError {
        let advice =
            if error.known == .permissionDenied {
                " The user's roles must cover all keys under the prefix."
            } else if error.isUnavailable || error.isTimeout {
                " The cluster does not answer; check --endpoints and `etcdctl endpoint health`."
            } else {
                ""
            }
        return ExitError(error.exit.status, "\(error).\(advice) \(outcome)")
    }
}
