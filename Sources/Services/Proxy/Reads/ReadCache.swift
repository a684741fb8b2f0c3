import EtcdBase

/// Answers to serializable reads, kept for a short time.
///
/// A client gets one only if it is not older than what the client's host has seen, neither by revision nor by `ageMax`. The age counts
/// from the moment at which the read was sent. Memory is bounded: the older half of the answers goes when the newer half is full.
struct ReadCache {
    private struct Entry {
        let answer: Bytes
        let revision: Int64
        let askedAt: Instant
    }

    private var newer: [ReadKey: Entry] = [:]
    private var older: [ReadKey: Entry] = [:]
    private var newerBytes = 0
    private var newerSince = Instant(nanoseconds: .min)
    private let bytesMax: Int
    private let ageMax: Interval
    /// What an entry takes beside its bytes.
    private static let entryBytes = 200
    static let ampleBytes = 64 << 20

    init(bytesMax: Int = ampleBytes, ageMax: Interval = .milliseconds(500)) {
        self.bytesMax = bytesMax
        self.ageMax = ageMax
    }

    var count: Int { newer.count + older.count }

    /// `revision`: what the client has seen.
    func answer(_ key: ReadKey, notBefore revision: Int64, now: Instant) -> Bytes? {
        guard let entry = newer[key] ?? older[key], entry.revision >= revision, now - entry.askedAt < ageMax else { return nil }
        return entry.answer
    }

    /// `revision` and `askedAt` are those of the answer.
    mutating func add(_ answer: Bytes, to key: ReadKey, revision: Int64, askedAt: Instant, now: Instant) {
        let bytes = answer.count + key.request.count + Self.entryBytes
        // One answer must not push out all others.
        guard bytes <= bytesMax / 16 else { return }
        if let present = newer[key], present.revision > revision { return }
        // After twice the time the older half is out of date as a whole.
        if newerBytes + bytes > bytesMax / 2 || now - newerSince >= ageMax {
            older = newer
            newer = [:]
            newerBytes = 0
            newerSince = now
        }
        let replaced = newer.updateValue(Entry(answer: answer, revision: revision, askedAt: askedAt), forKey: key)
        newerBytes += replaced.map { answer.count - $0.answer.count } ?? bytes
        older[key] = nil
    }

    mutating func removeAll() {
        newer = [:]
        older = [:]
        newerBytes = 0
    }
}
