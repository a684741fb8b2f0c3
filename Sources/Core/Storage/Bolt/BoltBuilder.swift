import EtcdBase

/// Writes a bbolt file from entries that its caller has in order, bucket by bucket. Memory: a page for each level of one tree.
package struct BoltBuilder: ~Copyable {
    private var pages: BoltPageWriter
    private var tree = BoltTreeWriter()
    private var root = BoltTreeWriter()

    /// `fill` is called twice, first to lay the pages out, and has to add the same entries both times.
    package static func write(to output: any BoltOutput, _ fill: (inout BoltBuilder) throws -> Void) throws {
        var draft = BoltBuilder(pages: BoltPageWriter())
        try fill(&draft)
        let layout = try draft.finish()
        var builder = BoltBuilder(pages: BoltPageWriter(output, layout))
        try fill(&builder)
        guard try builder.finish() == layout else {
            throw BackendError.system(path: "a snapshot", operation: "writing", reason: "its source has changed meanwhile")
        }
        output.end()
    }

    private init(pages: consuming BoltPageWriter) { self.pages = pages }

    /// Requires a key greater than the last one of this bucket.
    package mutating func add(_ key: RawSpan, _ value: RawSpan) throws(BackendError) { try tree.add(key, value, to: &pages) }

    /// Makes a bucket of the entries since the last one. Requires a greater name than that has.
    package mutating func endBucket(named name: [UInt8]) throws(BackendError) {
        let value = try BoltExport.complete(&tree, in: &pages)
        try root.add(name.rawSpan, value.rawSpan, isBucket: true, to: &pages)
        tree = BoltTreeWriter()
    }

    private mutating func finish() throws(BackendError) -> BoltLayout {
        let page = try root.finish(in: &pages)
        try pages.flush()
        return BoltLayout(root: page, pages: pages.nextPage)
    }
}
