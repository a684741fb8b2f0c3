import EtcdBase
import EtcdSystem
import Replica
import TextFormats

/// The log lines about one snapshot for a client, with etcd's first words. The second is written when the transfer is let go of, however it has ended.
final class SnapshotLog {
    enum Outcome {
        case sent
        case failed(String)
    }

    var outcome = Outcome.failed("the call ended before the snapshot did")
    private let logger: Logger
    private let client: String
    private let bytes: Int64
    private let began = Clock.now

    init(beginning file: SnapshotFile, to client: String, _ logger: Logger) {
        self.logger = logger
        self.client = client
        bytes = file.bytes
        logger.info("sending database snapshot to client", ["remote-addr": .string(client), "total-bytes": .int(bytes), "size": size])
    }

    private var size: LogValue { .string(GoText.size(UInt64(bytes))) }

    deinit {
        let took = LogValue.interval(Clock.now - began)
        switch outcome {
        case .sent:
            logger.info(
                "successfully sent database snapshot to client",
                ["remote-addr": .string(client), "total-bytes": .int(bytes), "size": size, "took": took])
        case .failed(let reason):
            logger.warn(
                "failed to send database snapshot to client",
                ["remote-addr": .string(client), "total-bytes": .int(bytes), "took": took, "error": .string(reason)])
        }
    }
}
