/// Finds the key or folder that a user may have meant by a prefix, key or pattern that selects nothing. It reads nothing itself.
///
/// Decides what is near: another case, spaces or quotes around the text, a doubled slash, a star at the end, and one or two wrong, missing or
/// swapped bytes. A star inside the text stands for any bytes. Give it all keys with `consider`, or let `search` ask for a few.
package struct NearMiss {
    private static let slash = UInt8(ascii: "/")
    private static let star = UInt8(ascii: "*")
    /// No more of a text or a key is compared.
    private static let lengthMax = 256

    /// A whole key, or a folder with its last slash. Nil while no key was near.
    package private(set) var meant: [UInt8]?

    private let wanted: [UInt8]
    /// What a better key has to stay below: two for each wrong byte, and one if the text ends in the middle of a name.
    private var costLimit: Int
    /// No further key that begins so can be better.
    private var settled: [UInt8]?

    package init(_ typed: [UInt8]) {
        var text = typed.drop { " \t\r\n\"'".utf8.contains($0) }
        while let last = text.last, " \t\r\n\"'*".utf8.contains(last) { text.removeLast() }
        wanted = text.prefix(Self.lengthMax).reduce(into: []) { if $1 != Self.slash || $0.last != Self.slash { $0.append($1) } }
        let mistakesMax = wanted.count < 3 ? 0 : wanted.count < 7 ? 1 : 2
        costLimit = wanted.isEmpty ? 0 : 2 * mistakesMax + 2
    }

    package init(_ typed: [UInt8], among keys: some Sequence<[UInt8]>) {
        self.init(typed)
        for key in keys { consider(key) }
    }

    /// `; did you mean "/app/"?`, or nothing.
    package var question: String { meant.map { "; did you mean \(GoText.quote($0))?" } ?? "" }

    /// Keys may come in any order. In ascending order, most take no time.
    package mutating func consider(_ key: [UInt8]) {
        if let settled, key.starts(with: settled) { return }
        settled = nil
        // The edit distances from each beginning of the text to the bytes of the key so far, and to one and two bytes fewer.
        var (row, last, beforeLast) = (Array(0...wanted.count), [Int](), [Int]())
        var limit = costLimit
        for index in key.indices.prefix(Self.lengthMax + 2) {
            (beforeLast, last) = (last, row)
            row[0] = index + 1
            for (place, byte) in wanted.enumerated() {
                var best = min(last[place] + (Self.same(byte, key[index]) ? 0 : 1), last[place + 1] + 1, row[place] + 1)
                if byte == Self.star { best = min(best, row[place], last[place + 1]) }
                if index > 0, place > 0, Self.same(byte, key[index - 1]), Self.same(wanted[place - 1], key[index]) {
                    best = min(best, beforeLast[place - 1] + 1)
                }
                row[place + 1] = best
            }
            let endsName = key[index] == Self.slash || index + 1 == key.count || key[index + 1] == Self.slash
            let cost = 2 * row[wanted.count] + (endsName ? 0 : 1)
            // Of equally near beginnings of one key, the longest is taken.
            if cost < limit {
                (costLimit, limit) = (cost, cost + 1)
                meant = Array(key[...(key[index...].firstIndex(of: Self.slash) ?? key.count - 1)])
            }
            if row.allSatisfy({ 2 * $0 >= limit }) {
                settled = Array(key[...index])
                return
            }
        }
    }

    /// Looks in the text's own folder first, and then everywhere. `keys` returns some of the first keys from a key on, in ascending order, and
    /// none at the end. It is called at most `callsMax` times for each of the two.
    package mutating func search<Failure>(callsMax: Int = 50, _ keys: (_ from: [UInt8]) throws(Failure) -> [[UInt8]]) throws(Failure) {
        let literal = wanted.prefix { $0 != Self.star }.dropLast()
        let folder = literal.lastIndex(of: Self.slash).map { Array(literal[...$0]) } ?? []
        for area in folder.isEmpty ? [[]] : [folder, []] {
            var from = area.isEmpty ? [0] : area
            for _ in 0..<callsMax where costLimit > 0 {
                let page = try keys(from)
                for key in page { consider(key) }
                guard let last = page.last, last.starts(with: area) else { break }
                from = settled.map { $0 + [0xFF] }.flatMap { last.lexicographicallyPrecedes($0) ? $0 : nil } ?? last + [0]
            }
        }
    }

    private static func same(_ first: UInt8, _ second: UInt8) -> Bool {
        first == second || first ^ second == 0x20 && (0x61...0x7A).contains(first | 0x20)
    }
}
