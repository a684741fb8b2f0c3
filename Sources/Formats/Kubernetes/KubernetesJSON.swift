import EtcdBase
import EtcdWire
import TextFormats

/// Decodes an object in JSON, as custom resources are stored by default.
enum KubernetesJSON {
    /// The members up to the first that is damaged, and then the whole value as it is.
    static func members(of value: [UInt8], isBrief: Bool) -> ValueTree.Members {
        var (members, valuesLeft): (ValueTree.Members, Int) = ([], ValueTree.countMax)
        do throws(JSONError) {
            var reader = try JSONReader(value.rawSpan, depthMax: ValueTree.depthMax)
            try read(&reader, into: &members, &valuesLeft, briefDepth: isBrief ? 0 : nil)
            if isBrief || reader.upcoming() == nil { return members }
        } catch {}
        return isBrief ? members : members + [ValueTree.undecoded(value[...])]
    }

    private static func read(_ reader: inout JSONReader, into members: inout ValueTree.Members, _ valuesLeft: inout Int, briefDepth: Int?)
        throws(JSONError)
    {
        try reader.open()
        while !(briefDepth == 0 && members.count == 3), let name = try reader.nextMember() {
            if let briefDepth, !ValueTree.isInBrief(name, depth: briefDepth) {
                try reader.skip()
            } else if let briefDepth, reader.upcoming() == UInt8(ascii: "{") {
                var inner: ValueTree.Members = []
                try read(&reader, into: &inner, &valuesLeft, briefDepth: briefDepth + 1)
                members.append(.init(name, .object(inner)))
            } else {
                members.append(.init(name, try ValueTree(reading: &reader, valuesLeft: &valuesLeft)))
            }
        }
    }
}
