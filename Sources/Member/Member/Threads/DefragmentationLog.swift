import EtcdBase
import EtcdSystem
import EtcdWire
import Storage
import TextFormats

/// The log lines about one defragmentation, with etcd's first words. A client that has stopped waiting finds there whether it was done.
struct DefragmentationLog {
    private let path: String
    private let logger: Logger
    private let began = Clock.now
    private let bytesBefore: Int64

    init(beginningIn directory: String, _ logger: Logger) {
        path = DataPaths.database(in: directory)
        self.logger = logger
        bytesBefore = Files.stamp(path)?.bytes ?? 0
        logger.info(
            "defragmenting",
            ["path": .string(path), "current-db-size-bytes": .int(bytesBefore), "current-db-size": .string(GoText.size(UInt64(bytesBefore)))])
    }

    func finished(_ metrics: MemberMetrics) {
        let bytes = Files.stamp(path)?.bytes ?? 0
        let share: Int64 = max(0, bytesBefore - bytes) * 100 / max(1, bytesBefore)
        let text: String = "\(TimelineEvent.member(metrics.memberID.rawValue)) was defragmented, which freed \(share)% of its file"
        metrics.timeline.note(TimelineEvent(.defragmentation, .info, text, milliseconds: (Clock.now - began).milliseconds))
        logger.info(
            "finished defragmenting directory",
            [
                "path": .string(path), "current-db-size-bytes-diff": .int(bytes - bytesBefore), "current-db-size-bytes": .int(bytes),
                "current-db-size": .string(GoText.size(UInt64(bytes))), "took": .interval(Clock.now - began),
            ])
    }

    func failed(_ error: BackendError) {
        logger.warn("failed to defragment", ["path": .string(path), "took": .interval(Clock.now - began), "error": .error(error)])
    }
}
