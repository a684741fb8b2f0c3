import EtcdBase

/// A leaf that is being filled.
struct BoltLeaf: ~Copyable {
    private var elements: [(flags: UInt32, key: UInt32, value: UInt32)] = []
    /// The keys and values. Nothing of entries that were only counted.
    var bytes: ByteBuffer = .init()
    /// Of all keys and values.
    private var entryBytes: Int = 0

    var count: Int { elements.count }
    var pageBytes: Int { BoltFormat.headerBytes + elements.count * BoltFormat.elementBytes + entryBytes }

    mutating func addElement(keyBytes: Int, valueBytes: Int, isBucket: Bool = false) {
        elements.append((isBucket ? BoltFormat.bucketElementFlag : 0, UInt32(keyBytes), UInt32(valueBytes)))
        entryBytes += keyBytes + valueBytes
    }

    func appendBody(to body: inout ByteBuffer) {
        var position = UInt32(elements.count * BoltFormat.elementBytes)
        for element in elements {
            body.append(littleEndian: element.flags)
            body.append(littleEndian: position)
            body.append(littleEndian: element.key)
            body.append(littleEndian: element.value)
            position = position + element.key + element.value - UInt32(BoltFormat.elementBytes)
        }
        body.append(bytes.span)
        body.append(zeros: entryBytes - bytes.count)
    }

    mutating func removeAll() {
        elements.removeAll(keepingCapacity: true)
        entryBytes = 0
        bytes.removeAll(keepingCapacity: bytes.capacity <= 1 << 16)
    }
}
