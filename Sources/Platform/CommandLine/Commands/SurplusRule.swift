import TextFormats

/// What a command does with an argument that it has no use for. etcd's tools ignore most of them, and runbooks rely on that.
package enum SurplusRule: Sendable {
    /// For a command whose effect the argument was probably meant to change, as in `put key two words`.
    case refused
    /// With a warning. For a command that destroys nothing.
    case ignored
    /// With a warning, unless it looks like an attempt to say what to work on: an address, a path, or the `false` in `--cluster false`.
    case ignoredUnlessTarget

    func lets(pass word: String) -> Bool {
        switch self {
        case .refused: false
        case .ignored: true
        case .ignoredUnlessTarget: !Self.switchesOff(word) && word != "localhost" && !word.contains { ":/.".contains($0) }
        }
    }

    /// Whether the word was probably meant as the value of the flag before it.
    static func switchesOff(_ word: String) -> Bool { (try? GoText.bool(word)) == false && word != "0" }
}
