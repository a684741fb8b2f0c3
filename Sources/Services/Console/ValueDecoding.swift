import EtcdBase
import EtcdHTTP
import EtcdWire
import Gateway
import Kubernetes

/// Shows the page a value of Kubernetes that the page has read itself. Anybody may ask, so the input and the output are limited.
enum ValueDecoding {
    /// More than the API server stores.
    static let valueBytesMax = 2 << 20
    /// Indentation can make the text of a deeply nested value a hundred times longer than the value.
    private static let textBytesMax = 4 << 20

    static func answer(to body: Bytes) -> PlainAnswer {
        var (key, value, showsSecrets) = ([UInt8](), [UInt8](), false)
        do throws(JSONError) {
            var reader = try JSONReader(body.span)
            var seen: UInt64 = 0
            try reader.open()
            while let field = try reader.next("key,value,show_secrets", &seen) {
                switch field {
                case 0: key = try reader.bytes() ?? []
                case 1: value = try reader.bytes() ?? []
                default: showsSecrets = try reader.bool() ?? false
                }
            }
        } catch {
            return Failure.answer(GRPCCode.invalidArgument, "\(error)")
        }
        guard value.count <= valueBytesMax else {
            return Failure.answer(GRPCCode.invalidArgument, "the value has \(value.count) bytes, and at most \(valueBytesMax) are decoded")
        }
        let object = KubernetesValue(key: key, value: value)
        return JSONWriter.answer { json in
            json.field("kubernetes", always: object != nil)
            if let object {
                json.field("api_version", always: object.apiVersion ?? "")
                json.field("kind", always: object.kind ?? "")
                json.field("name", always: object.name ?? "")
                json.field("namespace", always: object.namespace ?? "")
                json.field("encoding", always: object.encoding)
                json.field("is_secret", always: object.isSecret)
                let text = object.text(showsSecrets: showsSecrets, bytesMax: textBytesMax)
                json.field("text", always: text.utf8.count < textBytesMax ? text : text + "# The rest is left out; the JSON has all of it.\n")
                json.field("json", always: String(decoding: object.json(showsSecrets: showsSecrets), as: UTF8.self))
            }
        }
    }
}
