/// Splits a text into words as a POSIX shell does, with quotes and backslashes but without expansion.
enum ShellWords {
    /// Nil if a quote is not closed, or a backslash is last.
    static func split(_ text: String) -> [String]? {
        var words: [String] = []
        var word: String?
        var quote: Character?
        var rest = text[...]
        while let character = rest.popFirst() {
            if character == quote {
                quote = nil
            } else if character == "\\", quote != "'" {
                guard let next = rest.popFirst() else { return nil }
                let keepsBackslash = quote != nil && next != "\"" && next != "\\"
                word = (word ?? "") + (keepsBackslash ? "\\\(next)" : "\(next)")
            } else if quote == nil, character == "\"" || character == "'" {
                (quote, word) = (character, word ?? "")
            } else if quote == nil, character.isWhitespace {
                if let word { words.append(word) }
                word = nil
            } else {
                if word?.append(character) == nil { word = String(character) }
            }
        }
        return quote == nil ? words + (word.map { [$0] } ?? []) : nil
    }
}
