import EtcdBase

/// Random changes of inputs, as a fuzzer makes them that does not see what the program does with them.
struct Mutation {
    private var random: RandomSource
    private let words: [[UInt8]]

    init(seed: UInt64, words: [String]) {
        random = RandomSource(seed: seed)
        self.words = words.map { Array($0.utf8) }
    }

    private mutating func below(_ limit: Int) -> Int { Int.random(in: 0..<limit, using: &random) }

    /// One to four changes of an input of the corpus.
    mutating func next(_ corpus: [[UInt8]]) -> [UInt8] {
        var input = corpus[below(corpus.count)]
        for _ in 0...below(4) { change(&input, corpus) }
        return input
    }

    private mutating func change(_ input: inout [UInt8], _ corpus: [[UInt8]]) {
        let place = below(input.count + 1)
        let rest = input.count - place
        switch below(8) {
        case 0: if rest > 0 { input[place] ^= 1 << UInt8(below(8)) }
        case 1: if rest > 0 { input[place] = [0, 1, 0x7F, 0x80, 0xFF, UInt8(below(256))][below(6)] }
        case 2: input.insert(contentsOf: (0...below(4)).map { _ in UInt8(below(256)) }, at: place)
        case 3: input.removeSubrange(place..<place + below(min(rest, 16) + 1))
        case 4: input.insert(contentsOf: input[place..<place + below(min(rest, 64) + 1)], at: place)
        case 5:
            // A number that is larger than anything there is.
            for offset in 0..<min(rest, [2, 4, 8][below(3)]) { input[place + offset] = 0xFF }
        case 6: if !words.isEmpty { input.insert(contentsOf: words[below(words.count)], at: place) }
        default:
            let other = corpus[below(corpus.count)]
            input.replaceSubrange(place..., with: other.dropFirst(below(other.count + 1)))
        }
    }
}
