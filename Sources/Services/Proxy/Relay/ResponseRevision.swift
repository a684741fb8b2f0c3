import EtcdBase
import EtcdWire

/// The revision in the header of an answer. All answers of etcd's services have the header in their first field.
enum ResponseRevision {
    /// 0 without one. `isInParts`: a message of RangeStream, whose first field is a part of Range's answer.
    static func read(_ response: RawSpan, isInParts: Bool = false) -> Int64 {
        let first: UInt8 = 1 << 3 | 2
        guard response.byteCount > 2, response.byte(at: 0) == first else { return 0 }
        do throws(WireError) {
            var cursor = try FieldCursor(response)
            var header = try cursor.nested(try cursor.range(response, try cursor.tag(response)))
            if isInParts {
                let tag = try header.tag(response)
                guard tag.number == 1 else { return 0 }
                header = try header.nested(try header.range(response, tag))
            }
            while !header.isAtEnd {
                let tag = try header.tag(response)
                if tag.number == 3 { return Int64(bitPattern: try header.number(response, tag)) }
                try header.skip(response, tag)
            }
        } catch {}
        return 0
    }
}
