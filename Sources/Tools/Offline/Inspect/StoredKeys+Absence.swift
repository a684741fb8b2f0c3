import TextFormats

/// Why a key or a prefix that a user has typed selects nothing.
extension StoredKeys {
    /// The end of a sentence that says so: what became of such keys, or which were probably meant. Empty if nothing is near. Reads the file twice.
    package func hint(about typed: [UInt8], isPrefix: Bool, at revision: Int64) throws(ToolError) -> String {
        let shown = try kept(revision)
        var (deleted, created): (Int64?, Int64?) = (nil, nil)
        try scan(isPrefix ? KeySelection(prefix: typed) : KeySelection(key: typed, end: []), through: 0) { _, change, _ in
            if change.revision <= shown { deleted = change.isDeletion ? change.revision : nil } else if created == nil { created = change.revision }
        }
        if let deleted {
            let advice = deleted > compactRevision ? ", so see --rev \(deleted - 1)" : ""
            return "; \(isPrefix ? "the last one" : "it") was deleted at revision \(deleted)\(advice)"
        }
        if let created { return "; \(isPrefix ? "the first one" : "it") was created at revision \(created)" }
        var (near, longer) = (NearMiss(typed), 0)
        try forEach(KeySelection(prefix: []), at: shown) { key, _ in
            if key.starts(with: typed) { longer += 1 } else if longer == 0 { near.consider(key) }
            return true
        }
        guard longer == 0 else { return "; \(longer == 1 ? "1 key begins" : "\(longer) keys begin") so, see --prefix" }
        let isFolder = !isPrefix && near.meant?.last == UInt8(ascii: "/")
        return Self.hint(aboutSignsIn: typed) + (isFolder ? near.question.dropLast() + " with --prefix?" : near.question)
    }

    /// Signs that mean something to other tools.
    package static func hint(aboutSignsIn typed: [UInt8]) -> String {
        if typed.contains(where: "*?".utf8.contains) { return "; wildcards are taken as they are" }
        return typed.contains(UInt8(ascii: ",")) ? "; a comma is a part of the key, not a list separator" : ""
    }
}
