import TextFormats

/// What the decoders of all encodings share.
extension ValueTree {
    /// These bound the stack and the memory of a decoder. What is beyond them is shown as bytes.
    static let depthMax = 100
    static let countMax = 500_000

    /// The member for what is damaged, or beyond the limits.
    static func undecoded(_ bytes: ArraySlice<UInt8>) -> Member { Member("undecoded", ValueTree(bytes)) }

    /// Whether a brief reading needs this member of an object that has `depth` others around it.
    static func isInBrief(_ name: String, depth: Int) -> Bool {
        depth == 0 ? name == "apiVersion" || name == "kind" || name == "metadata" : depth == 1 && (name == "name" || name == "namespace")
    }

    static func isPrintable(_ text: String) -> Bool {
        text.utf8.allSatisfy { $0 >= 0x20 && $0 < 0x7F } || text.unicodeScalars.allSatisfy(GoText.isPrintable)
    }

    /// The text, if it is short, printable and not empty. A name whose length is damaged, so that it takes in the next fields, is not.
    var label: String? {
        guard case .text(let text) = self, (1...512).contains(text.utf8.count), Self.isPrintable(text) else { return nil }
        return text
    }

    /// The lists of the fields that each manager owns are often longer than the object, and kubectl leaves them out too.
    var withoutManagedFields: ValueTree {
        changing("metadata") { $0["managedFields"] == nil ? $0 : .object($0.members.filter { $0.name != "managedFields" }) }
    }

    func changing(_ name: String, _ change: (ValueTree) -> ValueTree) -> ValueTree {
        guard case .object(let members) = self else { return self }
        return .object(members.map { $0.name == name ? $0.with(change($0.value)) : $0 })
    }
}
