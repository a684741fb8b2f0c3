import EtcdPlatform

/// Undoes `Packing`, and what the programs `zstd` and `age` do. The first bytes decide which steps are needed, never a file's name.
package struct Unpacking: Sendable {
    /// `isPacked` needs no more.
    package static let headBytes = 64

    private let identities: [AgeIdentity]

    package init(identities: [AgeIdentity]) { self.identities = identities }

    package static func isPacked(head: [UInt8]) -> Bool { isEncrypted(head: head) || ZstdDecompressor.isFrame(head) }

    package static func isEncrypted(head: [UInt8]) -> Bool { AgeHeader.begins(head) || AgeArmor.begins(head) }

    /// A plain file is copied. `target` is synced on return, and is not there after a failure. `progress` is as in `Packing`.
    package func unpack(file: String, to target: String, progress: @escaping (Int, Int) -> Void = { _, _ in }) throws(ArchiveError) {
        try unpacked(ArchiveStream(file: file, progress: progress)).write(to: target)
    }

    /// The same into an open file, which is not synced. What it holds after a failure must not be used.
    package func unpack(file: String, into target: borrowing FileDescriptor, progress: @escaping (Int, Int) -> Void) throws(ArchiveError) {
        try unpacked(ArchiveStream(file: file, progress: progress)).write(to: target)
    }

    package func unpack(_ bytes: [UInt8], bytesMax: Int) throws(ArchiveError) -> [UInt8] {
        guard let content = try unpacked(ArchiveStream(bytes)).rest(bytesMax: bytesMax) else {
            throw ArchiveError("the data is larger than \(bytesMax) bytes when it is unpacked")
        }
        return content
    }

    /// Some compress after they have encrypted, although that gains nothing.
    private func unpacked(_ packed: ArchiveStream) throws(ArchiveError) -> ArchiveStream {
        try Self.isEncrypted(head: packed.peek(Self.headBytes)) ? decompressed(decrypted(packed)) : decrypted(decompressed(packed))
    }

    private func decrypted(_ stream: ArchiveStream) throws(ArchiveError) -> ArchiveStream {
        let head = try stream.peek(Self.headBytes)
        guard Self.isEncrypted(head: head) else { return stream }
        return try AgePayload.decrypting(AgeArmor.begins(head) ? AgeArmor.decoding(stream) : stream, with: identities)
    }

    private func decompressed(_ stream: ArchiveStream) throws(ArchiveError) -> ArchiveStream {
        ZstdDecompressor.isFrame(try stream.peek(4)) ? ZstdDecompressor.stream(stream) : stream
    }
}
