import EtcdBase
import EtcdClientCore

extension BlockingClient {
    /// How long a call waits for a silent member; nil: for ever.
    package var patience: Interval? { silenceMax ?? timeout.map { .milliseconds(Int64($0 * 1000)) } }

    /// Runs `body` with the timeout applied to each call's silence instead of its duration, if `isWanted`. This is for work that etcd's tool
    /// does not limit, and for requests whose size the user has not chosen.
    package func limitingSilence<Value, Failure>(if isWanted: Bool = true, _ body: () throws(Failure) -> Value) throws(Failure) -> Value {
        guard isWanted, let seconds = timeout, seconds > 0 else { return try body() }
        let earlier: Interval? = silenceMax
        silenceMax = patience
        timeout = nil
        defer {
            timeout = seconds
            silenceMax = earlier
        }
        return try body()
    }
}
