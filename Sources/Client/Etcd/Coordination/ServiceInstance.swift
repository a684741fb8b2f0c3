import EtcdBase
import EtcdWire

/// One instance of a service.
///
/// It is stored as Go's `clientv3/naming/endpoints` does, so that gRPC's resolver for etcd finds it: the key is `SERVICE/ADDRESS`, and the value
/// `{"Op":0,"Addr":"10.0.0.1:80","Metadata":{"zone":"a"}}`.
public struct ServiceInstance: Hashable, Sendable {
    /// Where it is reached, usually `host:port`.
    public let address: String
    /// What else clients should know about it. Of what other programs store there, only the strings of an object are read.
    public let metadata: [String: String]

    /// An instance at this address.
    public init(address: String, metadata: [String: String] = [:]) {
        self.address = address
        self.metadata = metadata
    }
}

extension ServiceInstance {
    var stored: ByteString {
        var json = ByteBuffer()
        json.append(#"{"Op":0,"Addr":"#)
        json.append(jsonString: address)
        json.append(#","Metadata":"#)
        for (position, (name, value)) in metadata.sorted(by: { $0.key < $1.key }).enumerated() {
            json.append(position == 0 ? "{" : ",")
            json.append(jsonString: name)
            json.append(":")
            json.append(jsonString: value)
        }
        json.append(metadata.isEmpty ? "null}" : "}}")
        return ByteString(bytes: json.span.array)
    }

    /// Nil for a value of another form.
    init?(stored: KeyValue) {
        guard let address = try? Self.read(stored.value.bytes, member: "Addr", { reader throws(JSONError) in try reader.string() }) else {
            return nil
        }
        self.init(address: address, metadata: (try? Self.read(stored.value.bytes, member: "Metadata", Self.strings)) ?? [:])
    }

    private static func read<Value>(_ text: [UInt8], member: String, _ value: (inout JSONReader) throws(JSONError) -> Value?) throws(JSONError)
        -> Value?
    {
        var reader = try JSONReader(text.rawSpan)
        guard try reader.beginObject() else { return nil }
        while let name = try reader.nextMember() {
            if name == member { return try value(&reader) }
            try reader.skip()
        }
        return nil
    }

    private static func strings(_ reader: inout JSONReader) throws(JSONError) -> [String: String]? {
        guard try reader.beginObject() else { return nil }
        var strings: [String: String] = [:]
        while let name = try reader.nextMember() {
            if reader.upcoming() == UInt8(ascii: "\"") { strings[name] = try reader.string() } else { try reader.skip() }
        }
        return strings
    }
}
