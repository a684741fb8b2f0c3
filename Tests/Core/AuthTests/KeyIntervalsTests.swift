import Auth
import EtcdBase
import EtcdWire
import Testing

func permission(_ kind: Authpb.Permission.Kind, _ key: String, _ rangeEnd: String = "") -> Authpb.Permission {
    .with { ($0.permType, $0.key, $0.rangeEnd) = (kind, Array(key.utf8), Array(rangeEnd.utf8)) }
}

func permission(_ key: String, _ rangeEnd: String = "") -> Authpb.Permission { permission(.readwrite, key, rangeEnd) }

extension KeyIntervals {
    func contains(_ key: String, _ rangeEnd: String = "") -> Bool { contains(Bytes(key).span, Bytes(rangeEnd).span) }
}

@Suite struct KeyIntervalsTests {
    @Test func `a permission for one key covers that key alone`() {
        let keys = KeyIntervals([permission("b")])
        #expect(keys.contains("b"))
        #expect(!keys.contains("a"))
        #expect(!keys.contains("b\0"))
        #expect(!keys.contains("bb"))
        #expect(keys.contains("b", "b\0"))
        #expect(!keys.contains("b", "c"))
    }

    /// The end `\0` stands for all later keys.
    @Test func `CVE-2026-73499: a permission for one key does not cover all keys from it on`() {
        let keys = KeyIntervals([permission("b")])
        #expect(!keys.contains("b", "\0"))
        #expect(!KeyIntervals([permission("b", "z")]).contains("b", "\0"))
        #expect(KeyIntervals([permission("b", "\0")]).contains("b", "\0"))
        #expect(KeyIntervals([permission("b", "\0")]).contains("x", "\0"))
        #expect(!KeyIntervals([permission("b", "\0")]).contains("a", "\0"))
    }

    @Test func `intervals that touch or overlap cover a range together`() {
        let keys = KeyIntervals([permission("m", "p"), permission("a", "c"), permission("c", "f"), permission("e", "g"), permission("b", "c")])
        #expect(keys.contains("a", "g"))
        #expect(!keys.contains("a", "g\0"))
        #expect(!keys.contains("f", "n"))
        #expect(!keys.contains("g"))
        #expect(keys.contains("m", "p"))
    }

    @Test func `a permission without keys covers nothing`() {
        #expect(KeyIntervals([permission("", "\0"), permission("z", "a"), permission("a", "a")]).isEmpty)
        #expect(!KeyIntervals([]).contains("a"))
    }

    /// Short strings over two letters, so that all relations between ends occur.
    @Test func `random permissions cover exactly the keys that one of them names`() {
        var random = RandomSource(seed: 1)
        let seed = random
        let keys = ["a", "a\0", "aa", "ab", "b", "b\0", "ba", "bb", "c"]
        for _ in 0..<3000 {
            let granted = (0..<Int.random(in: 0...4, using: &random)).map { _ in
                permission(keys.randomElement(using: &random)!, (keys + ["", "", "\0"]).randomElement(using: &random)!)
            }
            let intervals = KeyIntervals(granted)
            func isGranted(_ key: String) -> Bool {
                granted.contains { permission in
                    let first = String(decoding: permission.key, as: UTF8.self)
                    let end = String(decoding: permission.rangeEnd, as: UTF8.self)
                    if end.isEmpty { return key.utf8.elementsEqual(first.utf8) }
                    return !key.utf8.lexicographicallyPrecedes(first.utf8) && (end == "\0" || key.utf8.lexicographicallyPrecedes(end.utf8))
                }
            }
            for key in keys { #expect(intervals.contains(key) == isGranted(key), "\(key) in \(granted), \(seed)") }
            // A range that is covered has only covered keys. The reverse does not hold: a gap may have none of these keys.
            for (start, end) in keys.indices.flatMap({ a in keys.indices[(a + 1)...].map { (a, $0) } })
            where intervals.contains(keys[start], keys[end]) {
                #expect(keys[start..<end].allSatisfy(isGranted), "\(keys[start]) to \(keys[end]) in \(granted), \(seed)")
            }
        }
    }
}
