import EtcdBase
import EtcdSystem
import MVCC

/// Numbers keys from 0 in the order in which they are met, and sorts them. A key costs its own bytes and about 24 more.
///
/// What else is known about the keys is kept by the caller, in arrays with the same numbers.
struct KeyCatalog: ~Copyable {
    private var bytes = ByteBuffer()
    /// Key `n` lies between `bounds[n]` and `bounds[n + 1]`.
    private var bounds = [0]
    /// A hash table with linear probing. A slot has half of the key's hash above the key's number plus 1; a free one is 0.
    private var slots = [UInt64](repeating: 0, count: 1 << 10)
    private let seed = Entropy.number()

    var count: Int { bounds.count - 1 }

    @_lifetime(borrow self)
    func key(_ number: Int) -> RawSpan {
        let key = bytes.span._extracting(unchecked: bounds[number], count: bounds[number + 1] - bounds[number])
        return unsafe _overrideLifetime(key, borrowing: self)
    }

    /// A new key gets the number `count`.
    mutating func number(of wanted: RawSpan) -> Int {
        let tag = keyHash(wanted, seed: seed) >> 32
        var slot = Int(tag) & (slots.count - 1)
        while slots[slot] != 0 {
            let number = Int(slots[slot] & 0xFFFF_FFFF) - 1
            if slots[slot] >> 32 == tag, key(number).equals(wanted) { return number }
            slot = (slot + 1) & (slots.count - 1)
        }
        bytes.append(wanted)
        bounds.append(bytes.count)
        slots[slot] = tag << 32 | UInt64(count)
        if count > slots.count / 4 * 3 { grow() }
        return count - 1
    }

    private mutating func grow() {
        var larger = [UInt64](repeating: 0, count: 2 * slots.count)
        for entry in slots where entry != 0 {
            var slot = Int(entry >> 32) & (larger.count - 1)
            while larger[slot] != 0 { slot = (slot + 1) & (larger.count - 1) }
            larger[slot] = entry
        }
        slots = larger
    }

    /// Frees the hash table: no key is looked up afterwards.
    mutating func seal() { slots = [] }

    /// The numbers for which `isWanted` holds, in the order of their keys.
    ///
    /// Reading a key costs a cache miss. So seven bytes of each are copied and sorted, and the next seven only where those are equal.
    func sorted(where isWanted: (Int) -> Bool) -> [UInt32] {
        var items: [(head: UInt64, number: UInt32)] = []
        items.reserveCapacity(count)
        for number in 0..<count where isWanted(number) { items.append((0, UInt32(number))) }
        var runs = [(range: items.indices, shared: 0)]
        while let (range, shared) = runs.popLast() {
            for index in range { items[index].head = head(of: Int(items[index].number), after: shared) }
            unsafe items.withUnsafeMutableBufferPointer { items in
                var run = unsafe UnsafeMutableBufferPointer(rebasing: items[range])
                unsafe run.sort { $0.head < $1.head }
            }
            var start = range.lowerBound
            for index in range where index + 1 == range.upperBound || items[index + 1].head != items[start].head {
                if index > start { runs.append((start..<index + 1, shared + 7)) }
                start = index + 1
            }
        }
        return items.map(\.number)
    }

    /// Seven bytes, and in the lowest byte how many of them the key has; 255 if it has more.
    private func head(of number: Int, after shared: Int) -> UInt64 {
        let key = key(number)
        let count = key.byteCount - shared
        if count > 7 { return key.loadBigEndian64(at: shared) | 0xFF }
        var head: UInt64 = 0
        for offset in 0..<7 { head = head << 8 | (offset < count ? UInt64(key.byte(at: shared + offset)) : 0) }
        return head << 8 | UInt64(count)
    }
}
