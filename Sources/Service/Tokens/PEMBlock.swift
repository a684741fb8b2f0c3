import EtcdBase
import EtcdWire

/// The first key or certificate of a PEM file (RFC 7468).
struct PEMBlock {
    /// Such as "PRIVATE KEY" or "CERTIFICATE".
    let label: String
    let content: [UInt8]

    /// Passes over blocks that are neither, such as the parameters that OpenSSL writes before an EC key. Nil if there is none.
    init?(_ file: [UInt8]) {
        var label: String?
        var text: [UInt8] = []
        for line in file.split(separator: UInt8(ascii: "\n")) {
            let line = line.last == UInt8(ascii: "\r") ? line.dropLast() : line
            if let begun = PEMBlock.label(line, "-----BEGIN ") {
                label = begun
                text = []
            } else if let ended = PEMBlock.label(line, "-----END "), ended == label {
                guard ended.hasSuffix("KEY") || ended == "CERTIFICATE" else { continue }
                guard let content = Base64.decode(text) else { return nil }
                self.label = ended
                self.content = content
                return
            } else {
                text += line
            }
        }
        return nil
    }

    private static func label(_ line: ArraySlice<UInt8>, _ beginning: String) -> String? {
        let text = String(decoding: line, as: UTF8.self)
        guard text.hasPrefix(beginning), text.hasSuffix("-----") else { return nil }
        return String(text.dropFirst(beginning.count).dropLast(5))
    }
}
