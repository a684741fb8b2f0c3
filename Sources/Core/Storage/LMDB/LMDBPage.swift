import CEtcdSystem
import EtcdBase

/// A page of a tree, in the file's map or in a copy. Nothing here is checked: `LMDBStructure.checkNodes` has to accept the page before its nodes
/// are used.
struct LMDBPage: ~Escapable {
    let number: Int
    let bytes: RawSpan

    /// `pages`: those from the number `first` on.
    @_lifetime(copy pages)
    init(_ number: Int, in pages: RawSpan, first: Int = 0) {
        self.number = number
        bytes = pages._extracting(unchecked: (number - first) * LMDBFormat.pageBytes, count: LMDBFormat.pageBytes)
    }

    func half(_ place: Int) -> Int { Int(unsafe bytes.unsafeLoadUnaligned(fromUncheckedByteOffset: place, as: UInt16.self)) }

    func word(_ place: Int) -> UInt64 { unsafe bytes.unsafeLoadUnaligned(fromUncheckedByteOffset: place, as: UInt64.self) }

    /// The place of a node in the page.
    func node(_ index: Int) -> Int { half(LMDBFormat.headerBytes + 2 * index) }

    @_lifetime(copy self)
    func key(at node: Int) -> RawSpan { bytes._extracting(unchecked: node + LMDBFormat.nodeHeaderBytes, count: half(node + 6)) }

    func keyPlace(at node: Int) -> LMDBStructure.KeyPlace {
        LMDBStructure.KeyPlace(place: number * LMDBFormat.pageBytes + node + LMDBFormat.nodeHeaderBytes, count: half(node + 6))
    }

    /// The place in the page of what follows the key of a leaf's node.
    func data(at node: Int) -> Int { node + LMDBFormat.nodeHeaderBytes + half(node + 6) }

    func child(_ index: Int) -> UInt64 { word(node(index)) & 0xFFFF_FFFF_FFFF }

    /// Has the processor load bytes that are needed soon. They may lie behind the page.
    func prefetch(_ place: Int, count: Int) {
        unsafe bytes.withUnsafeBytes { csystem_prefetch_all(UInt(bitPattern: $0.baseAddress) &+ UInt(place), count) }
    }
}
