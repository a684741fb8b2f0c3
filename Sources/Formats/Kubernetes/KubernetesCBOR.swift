import TextFormats

/// Decodes an object in CBOR (RFC 8949), as custom resources are stored with the feature CBORServingAndStorage.
///
/// Kubernetes writes text as byte strings, and marks those that are really bytes with the tag for base64.
struct KubernetesCBOR {
    /// The tag of self-described CBOR (§3.4.6).
    static let prefix: [UInt8] = [0xD9, 0xD9, 0xF7]

    private struct Malformed: Error {}

    /// The first bytes of an item (§3).
    private struct Head {
        let major: UInt8
        let info: UInt8
        let argument: UInt64

        var isIndefinite: Bool { info == 31 }
    }

    private let bytes: [UInt8]
    private let isBrief: Bool
    private var position = prefix.count
    private var count = 0

    /// The members up to the first that is damaged, and then the whole value as it is.
    static func members(of value: [UInt8], isBrief: Bool) -> ValueTree.Members {
        var tree = KubernetesCBOR(bytes: value, isBrief: isBrief)
        var members: ValueTree.Members = []
        do throws(Malformed) {
            let head = try tree.head()
            if head.major == 5 { try tree.read(head, into: &members, depth: 0) }
            if head.major == 5, tree.position == value.count { return members }
        } catch {}
        return isBrief ? members : members + [ValueTree.undecoded(value[...])]
    }

    private mutating func read(_ map: Head, into members: inout ValueTree.Members, depth: Int) throws(Malformed) {
        var index: UInt64 = 0
        while hasMore(map, &index) {
            let name: String
            switch try field(depth + 1) {
            case .text(let text), .literal(let text): name = text
            case .bytes(let bytes), .data(let bytes): name = String(decoding: bytes, as: UTF8.self)
            case .list, .object, .masked: throw Malformed()
            }
            if isBrief, !ValueTree.isInBrief(name, depth: depth) {
                try skip(depth + 1)
            } else {
                members.append(.init(name, try field(depth + 1)))
            }
        }
    }

    private mutating func field(_ depth: Int) throws(Malformed) -> ValueTree {
        count += 1
        guard depth <= ValueTree.depthMax, count <= ValueTree.countMax else { throw Malformed() }
        let head = try head()
        switch head.major {
        case 0: return .literal("\(head.argument)")
        case 1: return .literal(head.argument == .max ? "-18446744073709551616" : "-\(head.argument + 1)")
        case 2, 3: return ValueTree(try string(head))
        case 4:
            var (elements, index) = ([ValueTree](), UInt64(0))
            while hasMore(head, &index) { elements.append(try field(depth + 1)) }
            return .list(elements)
        case 5:
            var members: ValueTree.Members = []
            try read(head, into: &members, depth: depth)
            return .object(members)
        case 6 where head.argument == 22 && position < bytes.count && bytes[position] >> 5 == 2:
            return .data(Array(try string(self.head())))
        case 6: return try field(depth + 1)
        default: return Self.simple(head)
        }
    }

    private mutating func skip(_ depth: Int) throws(Malformed) {
        guard depth <= ValueTree.depthMax else { throw Malformed() }
        let head = try head()
        var index: UInt64 = 0
        if head.major == 2 || head.major == 3 { _ = try string(head) }
        if head.major == 6 { try skip(depth + 1) }
        while head.major == 4 || head.major == 5, hasMore(head, &index) {
            try skip(depth + 1)
            if head.major == 5 { try skip(depth + 1) }
        }
    }

    /// §3.3. JSON has no infinity and no NaN, so they become text.
    private static func simple(_ head: Head) -> ValueTree {
        let number: Double
        switch head.info {
        case 20, 21: return .literal("\(head.info == 21)")
        case 25: number = Double(Float16(bitPattern: UInt16(head.argument)))
        case 26: number = Double(Float(bitPattern: UInt32(head.argument)))
        case 27: number = Double(bitPattern: head.argument)
        default: return .literal("null")
        }
        return number.isFinite ? .literal("\(number)") : .text("\(number)")
    }

    /// Counts an element of an array or a pair of a map.
    private mutating func hasMore(_ head: Head, _ index: inout UInt64) -> Bool {
        index += 1
        guard head.isIndefinite else { return index <= head.argument }
        guard position < bytes.count, bytes[position] == 0xFF else { return true }
        position += 1
        return false
    }

    private mutating func string(_ head: Head) throws(Malformed) -> ArraySlice<UInt8> {
        guard head.isIndefinite else { return try take(head.argument) }
        var (joined, index) = (ArraySlice<UInt8>(), UInt64(0))
        while hasMore(head, &index) {
            let part = try self.head()
            guard part.major == head.major, !part.isIndefinite else { throw Malformed() }
            joined += try take(part.argument)
        }
        return joined
    }

    private mutating func head() throws(Malformed) -> Head {
        guard position < bytes.count else { throw Malformed() }
        let (major, info) = (bytes[position] >> 5, bytes[position] & 31)
        position += 1
        guard info < 28 || (info == 31 && (2...5).contains(major)) else { throw Malformed() }
        let argument = (24..<28).contains(info) ? try take(1 << UInt64(info - 24)).reduce(0) { $0 << 8 | UInt64($1) } : UInt64(info)
        return Head(major: major, info: info, argument: argument)
    }

    private mutating func take(_ length: UInt64) throws(Malformed) -> ArraySlice<UInt8> {
        guard length <= UInt64(bytes.count - position) else { throw Malformed() }
        position += Int(length)
        return bytes[(position - Int(length))..<position]
    }
}
