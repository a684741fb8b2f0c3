import EtcdBase
import EtcdClientCore
import EtcdHTTP
import EtcdSystem
import EtcdWire

/// Keeps a simple token valid on all members while its client uses it. Loop's thread.
///
/// Each member expires a simple token that it has not seen for `--auth-token-ttl`. Sending all requests to one member is not enough, because the
/// token would be lost with that member.
final class TokenRefresh: GRPCClientCallHandler {
    private let channel: Channel
    private let directory: MemberDirectory

    /// The proxy does not know the tokens' lifetime, which is a whole number of seconds.
    private static let interval: Interval = .seconds(1)
    private static let timeout: Interval = .seconds(5)

    init(_ channel: Channel, _ directory: MemberDirectory) {
        self.channel = channel
        self.directory = directory
    }

    func noteUse(by caller: CallerIdentity) {
        let now: Instant = channel.loop.now
        guard caller.tokenRefreshAt <= now, directory.members.count > 1 else { return }
        caller.tokenRefreshAt = now + Self.interval
        for member in directory.members where member.state.isFit {
            // An empty transaction needs a valid token, but no permission and no consensus.
            let call = GRPCClientCall(caller.head(.txn), deadline: now + Self.timeout + channel.allowance, self)
            call.send(Bytes())
            call.closeSend()
            _ = channel.start(call, at: member.endpoint)
        }
    }

    func received(_ message: Bytes, on call: GRPCClientCall) {}
    func ended(_ status: GRPCStatus, on call: GRPCClientCall) {}
}
