import EtcdBase

/// The text form of a keyring (RFC 4880 §6.2). Its checksum is ignored, as RFC 9580 §6.1 asks; each secret key has one of its own.
enum PGPArmor {
    /// The packets of all blocks in the file, or the file itself if it is binary.
    static func packets(in file: [UInt8]) throws(OpenPGPError) -> [UInt8] {
        let text: Result<[UInt8], TextEncoding.Fault> = Result { () throws(TextEncoding.Fault) in try TextEncoding.utf8(ofFile: file) }
        let lines = ((try? text.get()) ?? []).filter { $0 != 0x09 && $0 != 0x20 && $0 < 0x80 }.split { $0 == 0x0A || $0 == 0x0D }
        var rest = lines[...]
        var packets: [UInt8]?
        while let begin = rest.firstIndex(where: { $0.starts(with: "-----BEGINPGP".utf8) }) {
            guard let end = rest[begin...].firstIndex(where: { $0.starts(with: "-----ENDPGP".utf8) }) else { throw .damagedKeyring }
            let body = rest[(begin + 1)..<end].filter { !$0.contains(UInt8(ascii: ":")) && $0.first != UInt8(ascii: "=") }
            guard let block = Base64.decode(Array(body.joined())) else { throw .damagedKeyring }
            packets = (packets ?? []) + block
            rest = rest[end...]
        }
        if let packets { return packets }
        guard file.first ?? 0 >= 0x80 else {
            if case .failure(let fault) = text { throw OpenPGPError("the keyring is not binary, and \(fault)") }
            throw OpenPGPError("the keyring is not an OpenPGP keyring; make one with gpg --armor --export-secret-keys")
        }
        return file
    }
}
