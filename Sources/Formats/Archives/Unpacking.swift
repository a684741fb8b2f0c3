import EtcdSystem

/// Undoes `Packing`, and what the programs `zstd` and `age` do. The first bytes decide which steps are needed, never a file's name.
package struct Unpacking: Sendable {
    /// `isPacked` needs no more.
    package static let headBytes = 64

    /// What is left on a disk for the other programs that write to it.
    private static let spareBytes = 64 << 20
    private static let unmeasuredBytesMax = 8 << 20

    private let identities: [AgeIdentity]

    package init(identities: [AgeIdentity]) { self.identities = identities }

    package static func isPacked(head: [UInt8]) -> Bool { isEncrypted(head: head) || ZstdDecompressor.isFrame(head) }

    package static func isEncrypted(head: [UInt8]) -> Bool { AgeHeader.begins(head) || AgeArmor.begins(head) }

    /// A plain file is copied. `target` is synced on return, and is not there after a failure. `progress` is as in `Packing`.
    package func unpack(file: String, to target: String, progress: @escaping (Int, Int) -> Void = { _, _ in }) throws(ArchiveError) {
        try unpacked(ArchiveStream(file: file, progress: progress)).write(to: target)
    }

    /// Unpacks a database into an open file, which is not synced. What it holds after a failure must not be used.
    ///
    /// A small file may expand without end. So the content has to begin as a database, end about where that says, and leave room on the disk.
    package func unpack(file: String, into target: borrowing FileDescriptor, progress: @escaping (Int, Int) -> Void) throws(ArchiveError) {
        let content = try unpacked(ArchiveStream(file: file, progress: progress))
        let head = try content.peek(DatabaseExtent.headBytes)
        guard !head.isEmpty else { return }
        try ForeignFormat.refuse(head: head, of: file)
        guard let extent = DatabaseExtent(head: head) else {
            throw ArchiveError("\(file) holds no snapshot: its unpacked content does not start with a database header. Use another file")
        }
        let (path, folder) = (target.path, Files.directory(of: target.path))
        let free = Int((try? Files.freeBytes(folder)) ?? .max)
        let room = free - min(free / 16, Self.spareBytes)
        try content.write(to: target) { count throws(ArchiveError) in
            guard count <= extent.greatestBytes else { throw content.damaged("unpacked, it goes on far behind the end of its database") }
            let needed = max(count, extent.leastBytes)
            guard needed > room else { return }
            throw ArchiveError(
                noRoomFor: path, "\(file) needs \(needed >> 20 + 1) MiB or more to be unpacked, and \(folder) has \(room >> 20) MiB to spare")
        }
    }

    /// Large content is measured before it is kept, and has to fit into half of the memory that the process may use.
    package func unpack(_ bytes: [UInt8], bytesMax: Int) throws(ArchiveError) -> [UInt8] {
        if let content = try unpacked(ArchiveStream(bytes)).rest(bytesMax: min(bytesMax, Self.unmeasuredBytesMax)) { return content }
        let memory = MemoryLimit.ofProcess
        let limit = min(bytesMax, memory.bytes / 2)
        guard let count = try unpacked(ArchiveStream(bytes)).skipRest(bytesMax: limit),
            let content = try unpacked(ArchiveStream(bytes)).rest(bytesMax: count, expected: count)
        else {
            let reason = limit < bytesMax ? ", which is half of what \(memory.source) allows" : ""
            throw ArchiveError("the data is larger than \(limit) bytes when it is unpacked\(reason)")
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
