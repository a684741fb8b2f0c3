import EtcdBase
import EtcdHTTP

extension GRPCClientCall {
    /// How long the link currently delays an answer on this stream, as the status questions on the same connection show. Zero on a fast network.
    var linkDelay: Interval {
        let queued: Interval = (connection?.queueDelay ?? .zero) - MemberDirectory.pulse
        return allowance + max(.zero, queued)
    }
}
