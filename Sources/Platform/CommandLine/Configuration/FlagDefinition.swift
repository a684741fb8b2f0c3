import EtcdBase
import TextFormats

/// One flag: its name, type, default and help.
package struct FlagDefinition: Sendable {
    /// The type of a flag's value.
    package enum Kind: Sendable, Equatable {
        case bool, string, int, uint, uint32, uint64, duration
        /// Comma-separated texts.
        case strings
        /// Comma-separated `TransportURL`s.
        case urls
        /// One of these words.
        case oneOf([String])
        /// Any text, or none: the flag has no effect any more.
        case ignored
    }

    /// How a flag that is set is handled.
    package enum Support: Sendable, Equatable {
        case supported
        /// An older name of another flag.
        case renamed(to: String)
        /// Works, but will be removed; the text says what to use.
        case deprecated(String)
        /// Of releases before 3.0; has no effect except a warning.
        case ignored
        /// Sets something that does not exist here, for the given reason. A value that is not the default gets a warning.
        case withoutEffect(String)
        /// Was removed in release 3.5; the text says what to use. An error on the command line, as in etcd.
        case removed(String)
    }

    package let name: String
    package let kind: Kind
    /// As it would be written on the command line.
    package let defaultText: String
    package let section: String
    package let help: String
    package let support: Support

    package init(
        _ name: String, _ kind: Kind, _ defaultText: String, _ section: String, _ help: String, support: Support = .supported
    ) {
        self.name = name
        self.kind = kind
        self.defaultText = defaultText
        self.section = section
        self.help = help
        self.support = support
    }

    /// etcd has no variable and no key of this name, so that their values do not matter.
    var isObsolete: Bool {
        switch support {
        case .ignored, .removed: true
        case .supported, .renamed, .deprecated, .withoutEffect: false
        }
    }

    /// snapshot-count → ETCD_SNAPSHOT_COUNT.
    package func environmentName(prefix: String) -> String {
        prefix + "_" + name.uppercased().map { $0 == "-" || $0 == "." ? "_" : String($0) }.joined()
    }

    /// The value of `text`; nil if the text is invalid.
    package func value(of text: String) -> FlagValue? {
        switch kind {
        case .bool: (try? GoText.bool(text)).map { .bool($0) }
        case .string, .ignored: .text(text)
        case .int: GoInteger.signed(text).map { .int($0) }
        case .uint, .uint64: GoInteger.unsigned(text).map { .uint($0) }
        case .uint32: GoInteger.unsigned(text).flatMap { $0 <= UInt64(UInt32.max) ? .uint($0) : nil }
        case .duration: Interval(text: text).map { .duration($0) }
        case .strings: .list(FlagDefinition.list(text))
        case .urls: (try? FlagDefinition.urls(text)).map { .urls($0) }
        case .oneOf(let words): words.contains(text) ? .text(text) : nil
        }
    }

    /// The expected form, for a message about an invalid text.
    package func expectation(for text: String) -> String {
        switch kind {
        case .bool: "expected true or false"
        case .string, .ignored, .strings: "expected text"
        case .int: "expected a whole number"
        case .uint, .uint64: "expected a whole number that is not negative"
        case .uint32: "expected a whole number from 0 to \(UInt32.max)"
        case .duration: "expected a duration such as 100ms, 5s or 1h30m"
        case .oneOf(let words): "expected one of: \(words.joined(separator: ", "))"
        case .urls: reason(text)
        }
    }

    private func reason(_ text: String) -> String {
        do throws(TransportURLError) { _ = try FlagDefinition.urls(text) } catch { return error.reason }
        return "expected a list of URLs"
    }

    private static func list(_ text: String) -> [String] {
        var seen: Set<Substring> = []
        return text.split(separator: ",").filter { seen.insert($0).inserted }.map(String.init)
    }

    /// Folded YAML text has spaces after its commas and a line break at its end.
    private static func urls(_ text: String) throws(TransportURLError) -> [TransportURL] {
        try TransportURL.list(text.split(separator: ",").map(\.withoutOuterWhitespace).joined(separator: ","))
    }
}

/// A flag's value, by its kind.
package enum FlagValue: Sendable, Equatable {
    case bool(Bool)
    case int(Int64)
    case uint(UInt64)
    case duration(Interval)
    case text(String)
    case list([String])
    case urls([TransportURL])
}
