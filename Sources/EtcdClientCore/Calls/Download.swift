import EtcdBase
import EtcdHTTP
import EtcdPlatform
import EtcdWire

extension EtcdClient {
    /// Sends one request and hands over each message of its answer, until the stream ends or `take` returns false. The first message has to come
    /// before `deadline`. After that it waits as long as it takes.
    func download<Response: WireMessage>(
        _ method: GRPCMethod, _ request: some WireMessage, startingBy deadline: Instant, _ take: @escaping (Response) -> Bool
    ) throws(ClientError) {
        var tokensReplaced = 0
        while true {
            let tokenNumber = channel.login.tokenNumber
            if channel.login.mustSignInFirst {
                try signIn(by: deadline)
                continue
            }
            let download = Download(channel, method, request.encoded()) { bytes in (try? Response(decoding: bytes)).map(take) }
            let timer = deadline == .distantFuture ? TimerID.none : loop.schedule(deadline, download)
            defer { loop.cancel(timer) }
            while download.outcome == nil { loop.turn() }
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
private final class Download: GRPCClientCallHandler, TimerHandler {
    private(set) var outcome: GRPCStatus?
    private(set) var hasBegun = false
    /// The receiver has ended the transfer.
    private(set) var isUnwanted = false
    /// Nil for a message that cannot be decoded, false when no more is wanted.
    private let take: (Bytes) -> Bool?
    private var call: GRPCClientCall?

    init(_ channel: Channel, _ method: GRPCMethod, _ request: Bytes, _ take: @escaping (Bytes) -> Bool?) {
        self.take = take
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
        guard !goesOn else { return }
        isUnwanted = true
        call.end(GRPCStatus(code: GRPCCode.cancelled, message: "the receiver wants no more"))
    }

    func timerFired(_ tag: UInt64, now: Instant) {
        if !hasBegun { call?.end(GRPCStatus(code: GRPCCode.deadlineExceeded, message: "context deadline exceeded")) }
    }

    func ended(_ status: GRPCStatus, on call: GRPCClientCall) {
        outcome = status
        self.call = nil
    }
}
