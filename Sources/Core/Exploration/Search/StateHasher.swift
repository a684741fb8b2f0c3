import EtcdBase

/// Makes a fingerprint of 64 bits that is the same in every run. Among a million states, two share one with a probability of 3 in 10⁸.
package struct StateHasher {
    package private(set) var value: UInt64 = 0

    package init() {}

    /// Mixes as SplitMix64 does.
    package mutating func add(_ number: UInt64) {
        var mixed: UInt64 = (value ^ number) &+ 0x9E37_79B9_7F4A_7C15
        mixed = (mixed ^ (mixed >> 30)) &* 0xBF58_476D_1CE4_E5B9
        mixed = (mixed ^ (mixed >> 27)) &* 0x94D0_49BB_1331_11EB
        value = mixed ^ (mixed >> 31)
    }

    package mutating func add(count: Int) { add(UInt64(count)) }

    package mutating func add(_ numbers: [UInt64]) {
        add(count: numbers.count)
        for number in numbers { add(number) }
    }

    package mutating func add(flags: [Bool]) { add(flags.reduce(UInt64(1)) { $0 << 1 | ($1 ? 1 : 0) }) }

    package mutating func add(_ bytes: Bytes) {
        add(count: bytes.count)
        for position in 0..<bytes.count { add(UInt64(bytes.span.byte(at: position))) }
    }

    /// Adds all stored properties, also private ones. It is slow, and not for sets and dictionaries, which have no order.
    package mutating func add(reflecting subject: Any?) {
        guard let subject else { return add(UInt64.max) }
        // To compare types is much faster than a cast that fails.
        let kind: Any.Type = type(of: subject)
        if kind == UInt64.self, let number = subject as? UInt64 { return add(number) }
        if kind == Int.self, let number = subject as? Int { return add(UInt64(truncatingIfNeeded: number)) }
        if kind == Bool.self, let flag = subject as? Bool { return add(flag ? 1 : 0) }
        if kind == Bytes.self, let bytes = subject as? Bytes { return add(bytes) }
        let mirror: Mirror = Mirror(reflecting: subject)
        if mirror.displayStyle == .enum || mirror.displayStyle == nil { add(Bytes(mirror.children.first?.label ?? "\(subject)")) }
        add(count: mirror.children.count)
        for child in mirror.children { add(reflecting: child.value) }
    }
}
