/// An archive that `Unpacking` does not open. It is known by its first bytes, so that a user learns what to do instead of hearing of damage.
package struct ForeignFormat: Sendable {
    package static let headBytes = 512

    private let name: String
    private let command: String
    private let offset: Int
    private let magic: [UInt8]

    private static let all = [
        ForeignFormat("gzip (.gz)", "gunzip", [0x1F, 0x8B]), ForeignFormat("xz (.xz)", "unxz", [0xFD, 0x37, 0x7A, 0x58, 0x5A, 0x00]),
        ForeignFormat("bzip2 (.bz2)", "bunzip2", Array("BZh".utf8)), ForeignFormat("lz4 (.lz4)", "unlz4", [0x04, 0x22, 0x4D, 0x18]),
        ForeignFormat("zip (.zip)", "unzip", [0x50, 0x4B, 0x03, 0x04]), ForeignFormat("tar (.tar)", "tar -xf", Array("ustar".utf8), at: 257),
    ]

    private init(_ name: String, _ command: String, _ magic: [UInt8], at offset: Int = 0) {
        (self.name, self.command, self.magic, self.offset) = (name, command, magic, offset)
    }

    /// Throws if the file `name`, or what was unpacked of it, begins as one of these formats.
    package static func refuse(head: [UInt8], of name: String) throws(ArchiveError) {
        guard let format = all.first(where: { head.dropFirst($0.offset).starts(with: $0.magic) }) else { return }
        throw ArchiveError("\(name) is packed with \(format.name); unpack it first with \(format.command). Only zstd and age are read directly")
    }
}
