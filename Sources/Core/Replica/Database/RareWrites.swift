import EtcdBase

/// Delays the database commit of a nearly idle member, so that several writes share it.
///
/// A commit writes about six pages, however few rows it has. That is several times what the write itself costs in the log, where it is already
/// durable. So a batch waits four times as long as the pause before its first write, which gathers about five writes at any rate.
struct RareWrites {
    /// The open batch is not committed before this time.
    private(set) var heldUntil: Instant = .init(nanoseconds: .min)
    private var lastWriteAt: Instant?
    private var seenOperations: Int = 0

    private static let pausesToWait: Int64 = 4
    /// A batch with this many operations is worth its commit.
    private static let operationsMax: Int = 64

    /// To be called once in each turn, with the operations in the open batch.
    mutating func note(openOperations: Int, delayMax: Interval, now: Instant) {
        guard openOperations != seenOperations else { return }
        let isFirstWrite: Bool = seenOperations == 0
        if openOperations >= Self.operationsMax {
            heldUntil = Instant(nanoseconds: .min)
        } else if isFirstWrite, let lastWriteAt {
            let pause: Interval = min(now - lastWriteAt, delayMax)
            heldUntil = now + min(.nanoseconds(pause.nanoseconds * Self.pausesToWait), delayMax)
        }
        seenOperations = openOperations
        lastWriteAt = now
    }

    mutating func noteCommit() {
        seenOperations = 0
        heldUntil = Instant(nanoseconds: .min)
    }
}
