import EtcdBase
import EtcdHTTP
import EtcdSystem
import EtcdWire

extension BlockingClient {
    /// Sends one request and hands over each message of its answer, until the stream ends or `take` returns false. A member has to be reached
    /// within `timeout`, the first message has to come before `deadline`, and no silence may exceed `silenceMax`. The whole may take any time.
    func download<Response: WireMessage>(
        _ method: GRPCMethod, _ request: some WireMessage, startingBy deadline: Instant, silenceMax: Interval? = nil,
        _ take: @escaping (Response) -> Bool
    ) throws(ClientError) {
        var tokensReplaced = 0
        while true {
            let tokenNumber = channel.login.tokenNumber
            let ownLimit: Instant = self.silenceMax.map { Clock.now + $0 } ?? .distantFuture
            let givenLimit: Instant = min(deadline, self.deadline)
            var reachBy: Instant { min(givenLimit, ownLimit + channel.connectAllowance) }
            if channel.login.mustSignInFirst {
                try signIn(by: reachBy)
                continue
            }
            let download = Download(channel, method, request.encoded()) { bytes in (try? Response(decoding: bytes)).map(take) }
            let silence: SilenceTimer? = silenceMax.map { SilenceTimer($0, on: loop, observe: download.observe, expire: download.giveUp) }
            defer { silence?.cancel() }
            while download.outcome == nil {
                let limit = download.hasBegun ? .distantFuture : download.isAtMember ? deadline : reachBy
                if Clock.now < limit { loop.turn(until: limit == .distantFuture ? nil : limit) } else { download.giveUp() }
            }
            guard let status = download.outcome, !status.isOK else { return }
            guard !download.hasBegun, channel.login.canMend(status.message, after: tokensReplaced) else {
                throw ClientError(status, isLocal: download.isUnwanted)
            }
            tokensReplaced += 1
            try replaceToken(tokenNumber, deadline: .distantFuture)
        }
    }
}

/// The messages that answer one request.
private final class Download: GRPCClientCallHandler {
    private(set) var outcome: GRPCStatus?
    private(set) var hasBegun = false
    /// Since when the next message is awaited. The time that the receiver takes does not count.
    private var heardAt = Clock.now
    /// The receiver has ended the transfer.
    private(set) var isUnwanted = false
    /// Nil for a message that cannot be decoded, false when no more is wanted.
    private let take: (Bytes) -> Bool?
    private let channel: Channel
    private var call: GRPCClientCall?

    init(_ channel: Channel, _ method: GRPCMethod, _ request: Bytes, _ take: @escaping (Bytes) -> Bool?) {
        self.take = take
        self.channel = channel
        let call = GRPCClientCall(method.path, metadata: channel.ownMetadata, self)
        call.send(request)
        call.closeSend()
        self.call = call
        channel.start(call)
    }

    func received(_ message: Bytes, on call: GRPCClientCall) {
        guard let goesOn = take(message) else {
            return call.end(GRPCStatus(code: GRPCCode.internal, message: "a message of the answer cannot be decoded"))
        }
        hasBegun = true
        heardAt = Clock.now
        guard !goesOn else { return }
        isUnwanted = true
        call.end(GRPCStatus(code: GRPCCode.cancelled, message: "the receiver wants no more"))
    }

    var isAtMember: Bool { call?.connection != nil }

    func observe() -> SilenceTimer.Observation { (max(heardAt, call?.progressAt() ?? heardAt), call?.allowance ?? .zero) }

    func giveUp() {
        let text = isAtMember ? "context deadline exceeded" : channel.unavailableText
        call?.end(GRPCStatus(code: GRPCCode.deadlineExceeded, message: text, mayHaveRun: isAtMember))
    }

    func ended(_ status: GRPCStatus, on call: GRPCClientCall) {
        outcome = status
        self.call = nil
    }
}
