import CommandLine
import EtcdBase
import EtcdWire
import TextFormats

/// Prints responses with keys and values, in the simple format or as fields. It prints in pieces, so a long response needs no second copy.
package struct KeyPrinter: ~Copyable {
    private let output: Output
    private var text: ByteBuffer = ByteBuffer()

    private static let pieceBytes: Int = 64 << 10

    package init(_ output: Output) { self.output = output }

    private var isSimple: Bool { output.format == .simple }

    package mutating func flush() {
        StandardStreams.write(text.span, to: 1)
        text.removeAll()
    }

    package mutating func add(_ response: Etcdserverpb.RangeResponse, keysOnly: Bool = false, valuesOnly: Bool = false) {
        add(simple: "", response.header, fields: "")
        for pair in response.kvs { add(pair, keyOnly: keysOnly, valueOnly: valuesOnly) }
        if !isSimple { text.append("\"More\" : \(response.more)\n\"Count\" : \(response.count)\n") }
    }

    package mutating func add(_ response: Etcdserverpb.PutResponse) {
        add(simple: "OK\n", response.header, fields: "")
        if let pair = response.prevKv { add(pair, prefix: "Prev") }
    }

    package mutating func add(_ response: Etcdserverpb.DeleteRangeResponse) {
        add(simple: "\(response.deleted)\n", response.header, fields: "\"Deleted\" : \(response.deleted)\n")
        for pair in response.prevKvs { add(pair, prefix: "Prev") }
    }

    package mutating func add(_ response: Etcdserverpb.TxnResponse) {
        add(simple: response.succeeded ? "SUCCESS\n" : "FAILURE\n", response.header, fields: "\"Succeeded\" : \(response.succeeded)\n")
        for item in response.responses {
            if isSimple { text.append(UInt8(ascii: "\n")) }
            switch item.response {
            case .responseRange(let range)?: add(range)
            case .responsePut(let put)?: add(put)
            case .responseDeleteRange(let delete)?: add(delete)
            case .responseTxn(let inner)?: add(inner)
            case nil: break
            }
        }
    }

    mutating func add(_ response: Etcdserverpb.WatchResponse) {
        add(simple: "", response.header, fields: "")
        for event in response.events {
            if !isSimple { text.append("\"Type\" : ") }
            text.append(event.type.description)
            text.append(UInt8(ascii: "\n"))
            if let pair = event.prevKv { add(pair, prefix: "Prev") }
            add(event.kv ?? .init())
        }
    }

    private mutating func add(simple: String, _ header: Etcdserverpb.ResponseHeader?, fields: String) {
        text.append(isSimple ? simple : output.withIdentifiers(Output.fields(header), .members) + fields)
    }

    private mutating func add(_ pair: Mvccpb.KeyValue, prefix: String = "", keyOnly: Bool = false, valueOnly: Bool = false) {
        if isSimple {
            if !valueOnly { add(line: pair.key) }
            add(line: keyOnly && !valueOnly ? [] : pair.value)
        } else {
            add(prefix, "Key") { GoText.quote(pair.key.rawSpan, into: &$0) }
            add(prefix, "CreateRevision") { $0.append(String(pair.createRevision)) }
            add(prefix, "ModRevision") { $0.append(String(pair.modRevision)) }
            add(prefix, "Version") { $0.append(String(pair.version)) }
            add(prefix, "Value") { GoText.quote(pair.value.rawSpan, into: &$0) }
            let lease: String = output.hasHexFields ? GoText.hex(UInt64(bitPattern: pair.lease), width: 16) : String(pair.lease)
            add(prefix, "Lease") { $0.append(lease) }
        }
        if text.count >= Self.pieceBytes { flush() }
    }

    private mutating func add(line bytes: [UInt8]) {
        if output.isHex { GoText.hexBytes(bytes, into: &text) } else { text.append(bytes) }
        text.append(UInt8(ascii: "\n"))
    }

    private mutating func add(_ prefix: String, _ name: String, value: (inout ByteBuffer) -> Void) {
        text.append(UInt8(ascii: "\""))
        text.append(prefix)
        text.append(name)
        text.append("\" : ")
        value(&text)
        text.append(UInt8(ascii: "\n"))
    }
}
