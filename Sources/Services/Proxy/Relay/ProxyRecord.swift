import EtcdBase
import EtcdWire

/// How a proxy is written down in the cluster, in the format of etcd's own: gRPC's `naming.Update` as JSON, in whose `Metadata` is the
/// name of the proxy's host as JSON again.
struct ProxyRecord: Equatable {
    var address: String
    var host: String

    var text: Bytes {
        var host = ByteBuffer()
        host.append(#"{"name":"#)
        host.append(jsonString: self.host, .html)
        host.append("}")
        var text = ByteBuffer()
        text.append(#"{"Op":0,"Addr":"#)
        text.append(jsonString: address, .html)
        text.append(#","Metadata":"#)
        text.append(jsonString: String(decoding: host.span.array, as: UTF8.self), .html)
        text.append("}")
        return Bytes(text.freeze())
    }
}

extension ProxyRecord {
    init(_ text: [UInt8]) throws(JSONError) {
        (address, host) = ("", "")
        var json = try JSONReader(text.rawSpan)
        guard try json.beginObject() else { return }
        while let name = try json.nextMember() {
            switch name {
            case "Addr": address = try json.string() ?? ""
            case "Metadata": if let metadata = try json.string() { host = try Self.name(in: metadata) }
            default: try json.skip()
            }
        }
    }

    private static func name(in metadata: String) throws(JSONError) -> String {
        var json = try JSONReader(Array(metadata.utf8).rawSpan)
        var host = ""
        guard try json.beginObject() else { return host }
        while let name = try json.nextMember() { if name == "name" { host = try json.string() ?? "" } else { try json.skip() } }
        return host
    }

    /// The proxy in a list of members.
    var member: Etcdserverpb.Member {
        .with {
            $0.name = host
            $0.clientURLs = [address]
        }
    }
}
