import GoTemplate

/// Upper and lower case as Go has them: one character for one, so `ß` stays `ß`.
enum LetterCase {
    static func upper(_ rune: Unicode.Scalar) -> Unicode.Scalar {
        if rune.isASCII { return ("a"..."z").contains(rune) ? Unicode.Scalar(UInt8(rune.value - 32)) : rune }
        // Greek letters with an iota below have their one-character form as their title case.
        let forms = [rune.properties.uppercaseMapping, rune.properties.titlecaseMapping]
        return forms.first { $0.unicodeScalars.count == 1 }?.unicodeScalars.first ?? rune
    }

    static func lower(_ rune: Unicode.Scalar) -> Unicode.Scalar {
        if rune.isASCII { return ("A"..."Z").contains(rune) ? Unicode.Scalar(UInt8(rune.value + 32)) : rune }
        return rune.properties.lowercaseMapping.unicodeScalars.first ?? rune
    }

    static func words(_ text: [UInt8], joinedBy separator: Unicode.Scalar) -> [UInt8] {
        rewriteWords(text) { [separator, $0] }
    }

    static func camel(_ text: [UInt8]) -> [UInt8] { rewriteWords(text) { [upper($0)] } }

    /// Makes the text lower case, and lets `start` replace the first letter of each word after the first. Words end at `_`, `-` and spaces.
    /// A capital begins a word, unless it continues an abbreviation: `HTTPServer` has two words.
    private static func rewriteWords(_ text: [UInt8], start: (Unicode.Scalar) -> [Unicode.Scalar]) -> [UInt8] {
        let runes = GoRunes.all(text)
        func isSeparator(_ index: Int) -> Bool { "_- ".unicodeScalars.contains(runes[index]) }
        func has(_ category: Unicode.GeneralCategory, _ index: Int) -> Bool {
            index < runes.count && runes[index].properties.generalCategory == category
        }
        var result: [Unicode.Scalar] = []
        for index in runes.indices where !isSeparator(index) {
            let beginsWord =
                !result.isEmpty
                && (isSeparator(index - 1) || has(.uppercaseLetter, index) && (has(.lowercaseLetter, index + 1) || !has(.uppercaseLetter, index - 1)))
            if beginsWord { result += start(lower(runes[index])) } else { result.append(lower(runes[index])) }
        }
        return GoRunes.encode(result)
    }
}
