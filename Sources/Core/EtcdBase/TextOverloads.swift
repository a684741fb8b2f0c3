// Overloads of the standard library's generic functions for text, with the same results. The type checker prefers them, so their long bodies are
// optimized once, here, and not again in each module that calls them.

extension Substring {
    @inline(never)
    package func split(separator: Character, maxSplits: Int = .max, omittingEmptySubsequences: Bool = true) -> [Substring] {
        split(maxSplits: maxSplits, omittingEmptySubsequences: omittingEmptySubsequences) { $0 == separator }
    }
}

extension String {
    @inline(never)
    package func split(separator: Character, maxSplits: Int = .max, omittingEmptySubsequences: Bool = true) -> [Substring] {
        self[...].split(separator: separator, maxSplits: maxSplits, omittingEmptySubsequences: omittingEmptySubsequences)
    }
}

extension FixedWidthInteger {
    /// In a generic context, this is the standard library's initializer.
    @inline(never)
    fileprivate init?(digits: Substring, radix: Int) { self.init(digits, radix: radix) }
}

extension Int {
    package init?(_ text: String) { self.init(digits: text[...], radix: 10) }
    package init?(_ text: String, radix: Int) { self.init(digits: text[...], radix: radix) }
    package init?(_ text: Substring, radix: Int = 10) { self.init(digits: text, radix: radix) }
}

extension Int64 {
    package init?(_ text: String) { self.init(digits: text[...], radix: 10) }
    package init?(_ text: String, radix: Int) { self.init(digits: text[...], radix: radix) }
    package init?(_ text: Substring, radix: Int = 10) { self.init(digits: text, radix: radix) }
}

extension UInt64 {
    package init?(_ text: String) { self.init(digits: text[...], radix: 10) }
    package init?(_ text: String, radix: Int) { self.init(digits: text[...], radix: radix) }
    package init?(_ text: Substring, radix: Int = 10) { self.init(digits: text, radix: radix) }
}

extension UInt32 {
    package init?(_ text: String) { self.init(digits: text[...], radix: 10) }
    package init?(_ text: String, radix: Int) { self.init(digits: text[...], radix: radix) }
    package init?(_ text: Substring, radix: Int = 10) { self.init(digits: text, radix: radix) }
}
