import EtcdBase
import Synchronization

/// Counts one server's gRPC calls by method and status, and by the release that clients say they speak.
///
/// The server's thread alone writes, and any thread may read. That is why a count needs no locked instruction, and nobody has to gather the
/// counts before they are read.
@safe
package final class CallCounters: Sendable {
    /// The calls of one method so far. A call without an end yet is in `started` alone.
    package struct MethodCounts: Sendable {
        package var started: UInt64 = 0
        package var received: UInt64 = 0
        package var sent: UInt64 = 0
        /// By status code.
        package var handled = [UInt64](repeating: 0, count: CallCounters.codes)
        /// By duration: how many took no longer than each of `durationBounds`, and longer than the one before it. Empty without `isTiming`.
        package var durations: [UInt64] = []
        package var nanoseconds: UInt64 = 0

        package init() {}
    }

    package static let codes = 17
    package static let durationBounds: [Interval] = [5, 10, 25, 50, 100, 250, 500, 1000, 2500, 5000, 10000].map { .milliseconds($0) }
    /// Whether the time of each call is kept too.
    package let isTiming: Bool

    // A row of 32 numbers for each method.
    private static let rowSize = 32
    private static let received = 1
    private static let sent = 2
    private static let handled = 3
    private static let durations = handled + codes
    private static let nanoseconds = durations + 11

    private nonisolated(unsafe) let counts: UnsafeMutablePointer<Atomic<UInt64>>
    private let size: Int

    /// `methods`: how many numbers `GRPCRoute` may have.
    package init(methods: Int = 256, isTiming: Bool = false) {
        self.isTiming = isTiming
        size = methods * Self.rowSize + 2 * Self.versionsMax
        unsafe counts = .allocate(capacity: size)
        for index in 0..<size { unsafe (counts + index).initialize(to: Atomic(0)) }
    }

    deinit {
        unsafe counts.deinitialize(count: size)
        unsafe counts.deallocate()
    }

    @inline(__always)
    private func add(_ amount: UInt64 = 1, at index: Int) {
        let count = unsafe counts + index
        unsafe count.pointee.store(count.pointee.load(ordering: .relaxed) &+ amount, ordering: .relaxed)
    }

    // MARK: The server's thread

    /// A unary call has one message from the client, and one to it if it succeeds: these are not counted apart.
    @inline(__always)
    func began(_ method: UInt8, client: UInt8, isUnary: Bool) {
        add(at: Int(method) * Self.rowSize)
        add(at: size - 2 * (Int(client) + 1) + (isUnary ? 0 : 1))
    }

    func receivedMessage(_ method: UInt8) { add(at: Int(method) * Self.rowSize + Self.received) }
    func sentMessages(_ count: Int, _ method: UInt8) { add(UInt64(count), at: Int(method) * Self.rowSize + Self.sent) }

    @inline(__always)
    func ended(_ method: UInt8, code: Int) {
        let known = code >= 0 && code < Self.codes ? code : GRPCCode.unknown
        add(at: Int(method) * Self.rowSize + Self.handled + known)
    }

    func took(_ time: Interval, _ method: UInt8) {
        let row = Int(method) * Self.rowSize
        add(UInt64(max(0, time.nanoseconds)), at: row + Self.nanoseconds)
        if let bound = Self.durationBounds.firstIndex(where: { time <= $0 }) { add(at: row + Self.durations + bound) }
    }

    // MARK: Releases of clients

    /// Clients may say anything: further releases count as `other`.
    private static let versionsMax = 16
    private let versions = Mutex(["unknown", "other"])

    /// The number of a client's release in these counts. Asked for once for each connection.
    func client(version: RawSpan) -> UInt8 {
        guard !version.isEmpty else { return 0 }
        let isPlain = version.byteCount <= 16 && version.array.allSatisfy { (0x2B...0x7A).contains($0) && $0 != 0x5C }
        guard isPlain else { return 1 }
        let text = String(decoding: version.array, as: UTF8.self)
        return versions.withLock { versions in
            if let known = versions.firstIndex(of: text) { return UInt8(known) }
            guard versions.count < Self.versionsMax else { return 1 }
            versions.append(text)
            return UInt8(versions.count - 1)
        }
    }

    // MARK: Any thread

    private func value(_ index: Int) -> UInt64 { unsafe counts[index].load(ordering: .relaxed) }

    /// Adds the method's counts to those of other servers.
    package func add(_ method: UInt8, isUnary: Bool, to sum: inout MethodCounts) {
        let row = Int(method) * Self.rowSize
        let started = value(row)
        sum.started += started
        sum.received += isUnary ? started : value(row + Self.received)
        sum.sent += isUnary ? value(row + Self.handled) : value(row + Self.sent)
        for code in 0..<Self.codes { sum.handled[code] += value(row + Self.handled + code) }
        guard isTiming else { return }
        if sum.durations.isEmpty { sum.durations = Array(repeating: 0, count: Self.durationBounds.count) }
        for bound in sum.durations.indices { sum.durations[bound] += value(row + Self.durations + bound) }
        sum.nanoseconds += value(row + Self.nanoseconds)
    }

    /// Calls by the release that their clients name.
    package var clients: [(version: String, unary: UInt64, streaming: UInt64)] {
        versions.withLock { $0 }.enumerated().map { number, version in
            let place = size - 2 * (number + 1)
            return (version, value(place), value(place + 1))
        }
    }
}
