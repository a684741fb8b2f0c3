/// The file format of LMDB 0.9 on little-endian machines with 64 bits, as far as our stores use it. Sizes are in bytes.
///
/// ```
/// file        pages 0 and 1: meta pages, which commits write in turns; then the pages of trees and of long values
/// page        number 8, unused 2, kind 2, end of the list of nodes 2, beginning of the nodes 2, the place of each node 2, …, the nodes
/// node        size of the data 4, kind of the data 2, size of the key 2, key, data
/// in a branch number of the child's page 6, size of the key 2, key
/// long value  number of the page 8, unused 2, kind 2, number of pages 4, data
/// meta page   header 16, magic number 4, version 4, unused 8, size of the map 8, record of the free list 48, of the main tree 48,
///             last page 8, transaction 8
/// ```
/// The main tree holds the record of each bucket's tree. The free list is a tree too: the pages that a transaction has freed, under its number.
/// Between these pages are those of `LongRow`s.
enum LMDBFormat {
    static let pageBytes = 4096
    static let headerBytes = 16
    static let nodeHeaderBytes = 8
    /// A longer value has pages of its own: two nodes always fit into a page.
    static let nodeBytesMax = 2038
    static let keyBytesMax = 511
    /// LMDB's cursors have no room for more.
    static let depthMax = 32
    /// The free list has numbers as keys.
    static let freeListOptions: UInt16 = 8

    enum PageKind: UInt16 {
        case branch = 1
        case leaf = 2
        case longValue = 4
        case meta = 8
    }

    enum DataKind: UInt16 {
        case inNode = 0
        /// The node has the number of its first page.
        case longValue = 1
        case treeRecord = 2
    }
}
