import EtcdBase

/// What happened in a run: always as one number, by which two runs are compared, and on request as readable lines.
struct Trace {
    struct Line {
        var at: Instant
        /// The member's slot; −1 for events of the whole cluster.
        var slot: Int
        var text: String
    }

    /// A hash of everything that happened, in order.
    private(set) var hash: UInt64 = 0xcbf2_9ce4_8422_2325
    private(set) var events = 0
    var isRecording = false
    /// The newest lines, at most `linesMax`.
    private(set) var lines: [Line] = []
    private static let linesMax = 20_000

    mutating func mix(_ value: UInt64) { hash = (hash ^ value) &* 0x0000_0100_0000_01B3 ^ (hash >> 47) }

    mutating func mix(_ bytes: [UInt8]) {
        mix(UInt64(bytes.count))
        unsafe bytes.withUnsafeBytes { bytes in
            var place = 0
            while place + 8 <= bytes.count {
                mix(unsafe bytes.loadUnaligned(fromByteOffset: place, as: UInt64.self))
                place += 8
            }
            while place < bytes.count {
                mix(UInt64(unsafe bytes[place]))
                place += 1
            }
        }
    }

    mutating func event(_ kind: UInt8, _ slot: Int, at time: Instant) {
        events += 1
        mix(UInt64(bitPattern: time.nanoseconds) ^ UInt64(kind) << 56 ^ UInt64(slot) << 48)
    }

    mutating func record(_ slot: Int, _ at: Instant, _ text: String) {
        if lines.count >= Self.linesMax { lines.removeFirst(Self.linesMax / 2) }
        lines.append(Line(at: at, slot: slot, text: text))
    }
}
