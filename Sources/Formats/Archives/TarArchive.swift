import EtcdBase

/// Builds a tar archive of ordinary files in memory, in the ustar format of POSIX.
package struct TarArchive {
    private static let blockBytes: Int = 512
    private static let pathBytesMax: Int = 100

    private let modifiedSeconds: Int
    private var blocks: [UInt8] = []

    /// All files get this time, in seconds since 1970.
    package init(modifiedSeconds: Int) { self.modifiedSeconds = modifiedSeconds }

    package mutating func add(_ path: String, _ content: [UInt8]) {
        precondition(path.utf8.count <= Self.pathBytesMax, "a path in a tar archive is too long")
        blocks += header(path, size: content.count)
        blocks += content
        blocks += repeatElement(0, count: -content.count & (Self.blockBytes - 1))
    }

    /// Two empty blocks end an archive.
    package var bytes: [UInt8] { blocks + repeatElement(0, count: 2 * Self.blockBytes) }

    private func header(_ path: String, size: Int) -> [UInt8] {
        var header = [UInt8](repeating: 0, count: Self.blockBytes)
        func set(_ text: String, at offset: Int) { header.replaceSubrange(offset..<offset + text.utf8.count, with: text.utf8) }
        let (mode, owner, checksumOffset) = (0o644, 0, 148)
        set(path, at: 0)
        set(Self.octal(mode, digits: 7), at: 100)
        set(Self.octal(owner, digits: 7), at: 108)
        set(Self.octal(owner, digits: 7), at: 116)
        set(Self.octal(size, digits: 11), at: 124)
        set(Self.octal(modifiedSeconds, digits: 11), at: 136)
        // The type of an ordinary file, and the format's name and version.
        set("0", at: 156)
        set("ustar\u{0}00", at: 257)
        // The checksum is calculated with spaces in its own field.
        set("        ", at: checksumOffset)
        set(Self.octal(header.reduce(0) { $0 + Int($1) }, digits: 6), at: checksumOffset)
        return header
    }

    private static func octal(_ number: Int, digits: Int) -> String {
        (String(repeating: "0", count: digits) + String(number, radix: 8)).suffix(digits) + "\u{0}"
    }
}
