import EtcdSystem

/// What follows the header in a file of `age` (c2sp.org/age, "Payload"): a nonce, and chunks that are encrypted one by one. Each chunk's tag covers
/// its number and whether it is the last, so that none can be moved or cut off. No byte is handed on before its tag is checked.
enum AgePayload {
    private static let nonceBytes = 16
    private static let chunkBytes = 64 << 10

    /// The whole file, with its header.
    static func encrypting(_ input: ArchiveStream, to recipients: [AgeRecipient], label: [String] = []) throws(ArchiveError) -> ArchiveStream {
        let (fileKey, nonce) = (Entropy.bytes(AgeHeader.fileKeyBytes), Entropy.bytes(nonceBytes))
        let start = try AgeHeader.text(fileKey: fileKey, recipients: recipients, label: label) + nonce
        let key = AgeCrypto.derive(fileKey, salt: nonce, label: "payload")
        return chunks(of: input, bytes: chunkBytes) { chunk, counter, isLast in
            let sealed = AgeCrypto.seal(chunk, key: key, counter: counter, isLast: isLast)
            return counter == 0 ? start + sealed : sealed
        }
    }

    static func decrypting(_ input: ArchiveStream, with identities: [AgeIdentity]) throws(ArchiveError) -> ArchiveStream {
        let fileKey = try AgeHeader.fileKey(input, identities: identities)
        let key = AgeCrypto.derive(fileKey, salt: try input.take(nonceBytes), label: "payload")
        return chunks(of: input, bytes: chunkBytes + AgeCrypto.tagBytes) { chunk, counter, isLast throws(ArchiveError) in
            // Only an empty file has an empty chunk.
            guard chunk.count >= AgeCrypto.tagBytes + (counter == 0 ? 0 : 1) else { throw input.truncated() }
            if let plaintext = AgeCrypto.open(chunk, key: key, counter: counter, isLast: isLast) { return plaintext }
            if AgeCrypto.open(chunk, key: key, counter: counter, isLast: !isLast) != nil {
                throw isLast ? input.truncated() : input.damaged("other bytes follow its encrypted data")
            }
            throw input.damaged(isLast ? "it is truncated, or was altered near its end" : "its encrypted data was altered, in chunk \(counter + 1)")
        }
    }

    /// There is always a last chunk, even if the input is empty.
    private static func chunks(
        of input: ArchiveStream, bytes: Int, _ convert: @escaping ([UInt8], _ counter: UInt64, _ isLast: Bool) throws(ArchiveError) -> [UInt8]
    ) -> ArchiveStream {
        var (counter, isLast) = (UInt64(0), false)
        return ArchiveStream(name: input.name) { () throws(ArchiveError) in
            guard !isLast else { return nil }
            let chunk = try input.take(bytes)
            isLast = try input.isAtEnd()
            defer { counter += 1 }
            return try convert(chunk, counter, isLast)
        }
    }
}
