/// The open streams of one connection by their numbers: a hash table whose chains run through the streams themselves, so that a request
/// allocates nothing. Streams are named by their slots in the server's table, which is `streams` everywhere.
struct OpenStreams {
    /// The first stream of each chain; -1 without one. As many as a power of two.
    private var chains = [Int32](repeating: -1, count: sizeMin)
    private var shift = 64 - UInt64(sizeMin.trailingZeroBitCount)
    private(set) var count = 0

    private static let sizeMin = 8
    /// A table that is not larger stays as it is when streams end.
    private static let sizeKept = 256
    /// Clients choose the numbers. They must not know which of them share a chain.
    private static let secret = UInt64.random(in: .min ... .max) | 1
    private let secret = OpenStreams.secret

    private func chain(of id: Int32) -> Int { Int((UInt64(UInt32(bitPattern: id)) &* secret) >> shift) }

    func find(_ id: Int32, in streams: [ServerStream]) -> ServerStream? {
        var slot = chains[chain(of: id)]
        while slot >= 0 {
            let stream = streams[Int(slot)]
            if stream.id == id { return stream }
            slot = stream.next
        }
        return nil
    }

    mutating func add(_ stream: ServerStream, in streams: [ServerStream]) {
        if count == chains.count { resize(to: 2 * count, streams) }
        link(stream)
        count += 1
    }

    private mutating func link(_ stream: ServerStream) {
        let chain = chain(of: stream.id)
        stream.next = chains[chain]
        chains[chain] = Int32(stream.slot)
    }

    /// Requires that it is there.
    mutating func remove(_ stream: ServerStream, in streams: [ServerStream]) {
        let chain = chain(of: stream.id)
        if Int(chains[chain]) == stream.slot {
            chains[chain] = stream.next
        } else {
            var previous = streams[Int(chains[chain])]
            while Int(previous.next) != stream.slot { previous = streams[Int(previous.next)] }
            previous.next = stream.next
        }
        count -= 1
        if chains.count > Self.sizeKept, count < chains.count / 8 { resize(to: chains.count / 4, streams) }
    }

    private mutating func resize(to size: Int, _ streams: [ServerStream]) {
        let all = first(count, in: streams)
        chains = [Int32](repeating: -1, count: size)
        shift = 64 - UInt64(size.trailingZeroBitCount)
        for stream in all { link(stream) }
    }

    /// Some of the streams, in no order: as many as are wanted, or all.
    func first(_ wanted: Int, in streams: [ServerStream]) -> [ServerStream] {
        var found: [ServerStream] = []
        for first in chains {
            var slot = first
            while slot >= 0, found.count < wanted {
                found.append(streams[Int(slot)])
                slot = streams[Int(slot)].next
            }
            if found.count >= wanted { break }
        }
        return found
    }
}
