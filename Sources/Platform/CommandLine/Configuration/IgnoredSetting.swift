import EtcdBase

/// A setting that was written and is not in force. The program decides whether a warning is enough for it.
package struct IgnoredSetting: Sendable {
    package enum Cause: Sendable, Equatable {
        /// No flag has this name.
        case unknown
        /// It is a flag or a variable, and only the configuration file applies.
        case besideFile
        /// The same file replaces it or ends before it, as the text says.
        case overridden(String)
    }

    /// A flag, a variable without its prefix, or a key. The key of a value in a group has the group's name and a dot before it.
    package let name: String
    /// No message shows it, because it may be a secret.
    package let text: String
    /// The name as it was written, and its source.
    package let label: String
    package let cause: Cause

    /// Nil if the value is false or empty, and so asks for nothing.
    package init?(_ name: String, _ text: String, label: String, _ cause: Cause) {
        guard !["", "0", "f", "false", "n", "no", "off"].contains(text.withoutOuterWhitespace.lowercased()) else { return nil }
        (self.name, self.text, self.label, self.cause) = (String(name.prefix(100)), text, label, cause)
    }

    /// Whether the name's last part is `flag`, apart from letter case, separators, a variable's prefix and a typing error.
    package func resembles(_ flag: String) -> Bool {
        func letters(_ word: Substring) -> String {
            let plain: String = word.lowercased().filter(\.isLetter).replacing("certificate", with: "cert").replacing("crt", with: "cert")
            return String(plain.dropFirst(["etcd", "ectd"].contains(plain.prefix(4)) ? 4 : 0))
        }
        let (written, meant): (String, String) = (letters(name.split(separator: ".").last ?? ""), letters(flag[...]))
        let errorsMax: Int = meant.count < 7 ? 0 : meant.count < 14 ? 1 : 2
        return abs(written.count - meant.count) <= errorsMax && EditDistance.between(written, meant) <= errorsMax
    }
}
