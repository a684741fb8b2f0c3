/// A checkpoint uses its pages again. So a slow copy may have pages of several states, which only the digest shows for certain.
extension BoltReader {
    /// Reads all pages of a checkpoint, and only the meta pages of any other file.
    package convenience init(_ path: String) throws(BoltError) {
        try self.init(unverified: path)
        guard let expected = checkpointDigest else { return }
        var digest: UInt64 = BoltExtent.emptyDigest
        do throws(BoltError) {
            for root in try rootPages() { try walk(from: root) { digest &+= UInt64(BoltExtent($0).checksum) } }
        } catch {
            guard case .malformed = error else { throw error }
            throw .inconsistentCheckpoint(path: path)
        }
        guard digest == expected else { throw .inconsistentCheckpoint(path: path) }
    }

    /// Visits all pages of a tree in the order of their keys, each branch before its children.
    func walk(from root: UInt64, _ visit: (BoltPage) -> Void) throws(BoltError) {
        var waiting: [UInt64] = [root]
        var bytesLeft: Int64 = byteCount
        while let id = waiting.popLast() {
            let page: BoltPage = try page(id)
            bytesLeft -= Int64(page.byteCount)
            guard bytesLeft >= Int64(waiting.count * pageBytes) else { throw malformed(id, "a tree has it twice, or its pages overlap") }
            visit(page)
            guard !page.isLeaf else { continue }
            for index in (0..<page.count).reversed() {
                do { waiting.append(try page.branchElement(index).page) } catch { throw malformed(id, error.reason) }
            }
        }
    }
}
