import EtcdBase

/// Iterates over the entries of one bucket of a bbolt file, ascending.
///
/// In a valid file neither pages nor the entries of a page overlap. Otherwise a small file could hold any number of large entries. So all that is
/// read of a bucket takes no more than the file.
package struct BoltCursor: ~Copyable {
    private let reader: BoltReader
    /// Until the first entry is wanted.
    private var rootPage: UInt64?
    /// After `next` this is a leaf. Its page is empty before the first entry and after the last one. It is not an optional, because each access would copy it.
    private var frame = Frame(page: .empty)
    /// The pages above, from the root down.
    private var above: [Frame] = []
    private var current: BoltPage.LeafElement?
    /// The last key of the leaf before this one.
    private var lastKey: [UInt8] = []
    /// What the pages that are not read yet can take.
    private var bytesLeft: Int64

    private struct Frame {
        let page: BoltPage
        /// Element to be visited next.
        var next = 0
        /// Where the entry before it ends.
        var end = 0
    }

    init(_ reader: BoltReader, rootPage: UInt64) {
        self.reader = reader
        self.rootPage = rootPage
        bytesLeft = reader.byteCount
    }

    init(_ reader: BoltReader, inline page: BoltPage) {
        self.reader = reader
        frame = Frame(page: page)
        bytesLeft = 0
    }

    /// Moves to the next entry; false at the end.
    package mutating func next() throws(BoltError) -> Bool {
        if let root = rootPage {
            rootPage = nil
            frame = Frame(page: try load(root))
        }
        while true {
            let index = frame.next
            if index == frame.page.count {
                if let current { lastKey = frame.page.span(current.key).array }
                current = nil
                frame = above.popLast() ?? Frame(page: .empty)
                if frame.page.count == 0 { return false }
                continue
            }
            frame.next = index + 1
            if frame.page.isLeaf {
                try take(index)
                return true
            }
            try descend(index)
        }
    }

    private mutating func take(_ index: Int) throws(BoltError) {
        do throws(BoltPage.Malformation) {
            let element = try frame.page.leafElement(index)
            guard !element.key.isEmpty else { throw .init("element \(index) has an empty key") }
            guard element.key.lowerBound >= frame.end else { throw .init("element \(index) overlaps the one before it") }
            frame.end = element.value.upperBound
            guard isAfterCurrent(element.key) else { throw .init("the key of element \(index) is not greater than the one before it") }
            current = element
        } catch { throw reader.malformed(frame.page.id, error.reason) }
    }

    private func isAfterCurrent(_ key: Range<Int>) -> Bool {
        guard let current else { return lastKey.rawSpan.compare(frame.page.span(key)) < 0 }
        return frame.page.span(current.key).compare(frame.page.span(key)) < 0
    }

    private mutating func descend(_ index: Int) throws(BoltError) {
        guard above.count < BoltReader.depthMax - 1 else {
            throw reader.malformed(frame.page.id, "the tree is deeper than \(BoltReader.depthMax) pages")
        }
        let element: BoltPage.BranchElement
        do { element = try frame.page.branchElement(index) } catch { throw reader.malformed(frame.page.id, error.reason) }
        let child = try load(element.page)
        guard child.count > 0 else { throw reader.malformed(child.id, "it is an empty leaf in a tree") }
        above.append(frame)
        frame = Frame(page: child)
    }

    private mutating func load(_ id: UInt64) throws(BoltError) -> BoltPage {
        let page = try reader.page(id)
        bytesLeft -= Int64(page.byteCount)
        guard bytesLeft >= 0 else { throw reader.malformed(id, "a tree has it twice, or its pages overlap") }
        return page
    }

    /// The entry `next` moved to; its spans are valid until `next` is called again.
    package var key: RawSpan {
        @_lifetime(borrow self)
        get { part(isKey: true) }
    }

    package var value: RawSpan {
        @_lifetime(borrow self)
        get { part(isKey: false) }
    }

    package var isBucket: Bool { current?.isBucket ?? false }

    /// Where the entry's value begins in the file.
    package var valuePlace: Int { frame.page.place + (current?.value.lowerBound ?? 0) }

    /// The page of the entry.
    package var page: UInt64 { frame.page.id }

    @_lifetime(borrow self)
    private func part(isKey: Bool) -> RawSpan {
        guard let current else { preconditionFailure("no entry") }
        let span = frame.page.span(isKey ? current.key : current.value)
        return unsafe _overrideLifetime(span, borrowing: self)
    }
}
