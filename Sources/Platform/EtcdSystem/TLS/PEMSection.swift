import CEtcdOpenSSL
import EtcdBase

/// What stands between `-----BEGIN …-----` and `-----END …-----` in a file (RFC 7468).
package struct PEMSection {
    package let label: String
    /// Lines such as `Proc-Type: 4,ENCRYPTED` before its data.
    private(set) var headers: [String] = []
    var hasHeaders: Bool { !headers.isEmpty }
    package private(set) var contents: [UInt8] = []

    /// As Go reads them: any text may stand between blocks, lines have any length and may end with CRLF, blanks in the data are ignored,
    /// and a damaged block is left out. Beyond Go, a byte order mark before a block is ignored, and lines may end with CR.
    package static func all(in file: [UInt8]) -> [PEMSection] {
        var blocks: [PEMSection] = []
        var open: PEMSection?
        var data: [UInt8] = []
        for var line in file.split(whereSeparator: { $0 == UInt8(ascii: "\n") || $0 == UInt8(ascii: "\r") }) {
            if line.starts(with: TextEncoding.markedUTF8.mark) { line = line.dropFirst(3) }
            while let last = line.last, isBlank(last) { line = line.dropLast() }
            if let label = label(of: line, after: "-----BEGIN ") {
                open = PEMSection(label: label)
                data = []
            } else if var block = open, line.starts(with: "-----END ".utf8) {
                open = nil
                guard label(of: line, after: "-----END ") == block.label, let contents = decode(data) else { continue }
                block.contents = contents
                blocks.append(block)
            } else if data.isEmpty, line.contains(UInt8(ascii: ":")) {
                open?.headers.append(String(decoding: line.drop(while: isBlank), as: UTF8.self))
            } else if open != nil {
                data += line
            }
        }
        return blocks
    }

    /// Whether the file ends between the first byte of a block and the last byte of that block's END line.
    static func isCutOff(_ file: [UInt8]) -> Bool {
        let lines = file.split(whereSeparator: { $0 == UInt8(ascii: "\n") || $0 == UInt8(ascii: "\r") })
        guard var last = lines.last(where: { $0.first == UInt8(ascii: "-") }) else { return false }
        while let byte = last.last, isBlank(byte) { last = last.dropLast() }
        if last.starts(with: "-----END ".utf8) { return label(of: last, after: "-----END ") == nil }
        return last.starts(with: "-----BEGIN ".utf8)
            || last.endIndex == file.endIndex && ["-----BEGIN ", "-----END "].contains { $0.utf8.starts(with: last) }
    }

    /// Without its headers.
    package var text: String {
        let lines: [String] = stride(from: 0, to: contents.count, by: 48).map { start in
            return Base64.text(Array(contents[start...].prefix(48)))
        }
        return (["-----BEGIN \(label)-----"] + lines + ["-----END \(label)-----\n"]).joined(separator: "\n")
    }

    private static func isBlank(_ byte: UInt8) -> Bool { byte == 0x20 || byte == 0x09 }

    private static func label(of line: ArraySlice<UInt8>, after start: String) -> String? {
        guard line.first == UInt8(ascii: "-"), line.starts(with: start.utf8), line.suffix(5).elementsEqual("-----".utf8) else { return nil }
        return String(decoding: line.dropFirst(start.utf8.count).dropLast(5), as: UTF8.self)
    }

    /// From base64 with padding.
    private static func decode(_ data: [UInt8]) -> [UInt8]? {
        let text = data.filter { !isBlank($0) }
        var bytes = [UInt8](repeating: 0, count: text.count)
        let count = unsafe Int(EVP_DecodeBlock(&bytes, text, Int32(text.count)))
        // OpenSSL counts the padding as zeros.
        let padding = text.suffix(2).count { $0 == UInt8(ascii: "=") }
        return count >= padding ? Array(bytes.prefix(count - padding)) : nil
    }
}
