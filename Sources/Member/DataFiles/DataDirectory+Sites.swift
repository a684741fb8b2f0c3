import EtcdBase
import EtcdPlatform
import EtcdWire
import Storage

/// What a member has learnt of takeovers, and the data that it puts aside to rejoin.
extension DataDirectory {
    package var siteMemoryFile: String { member + "/takeovers" }

    /// Empty if there is no file. Nil if it is damaged.
    package func readSiteMemory() throws(FileError) -> Sitepb.Memory? {
        guard try Files.kind(siteMemoryFile) != nil else { return Sitepb.Memory() }
        let file: Bytes = try Files.read(siteMemoryFile, bytesMax: 16 << 20)
        let bytes: [UInt8] = file.span.array
        let content: [UInt8] = Array(bytes.dropFirst(4))
        guard bytes == Self.sealed(content) else { return nil }
        return try? Sitepb.Memory(decoding: content)
    }

    package func write(_ memory: Sitepb.Memory) throws(FileError) {
        let content: Bytes = memory.encoded()
        try Files.replace(siteMemoryFile, with: Bytes(Self.sealed(content.span.array)))
    }

    /// After its CRC-32C, big-endian.
    private static func sealed(_ content: [UInt8]) -> [UInt8] {
        let sum: UInt32 = CRC32C.checksum(content.rawSpan)
        return [24, 16, 8, 0].map { UInt8(truncatingIfNeeded: sum >> $0) } + content
    }

    /// Moves the database and the log to a data directory of their own inside this one, and returns its path. A log that is elsewhere moves to a folder
    /// of that name inside its own directory, which may be a mount point. After a crash the same call does the rest.
    package func putAside(as name: String) throws(FileError) -> String {
        let kept: String = "\(path)/\(name)"
        let keptLog: String = log == member + "/wal" ? kept + "/member/wal" : "\(log)/\(name)"
        try Files.makeDirectories(kept + "/member")
        if try Files.kind(kept + "/member/snap") == nil {
            try Files.makeDirectories(keptLog)
            for file in try logFiles() { try Files.rename("\(log)/\(file)", to: "\(keptLog)/\(file)") }
            for directory in [keptLog, log] { try Files.syncDirectory(directory) }
            try Files.rename(snap, to: kept + "/member/snap")
            for directory in [kept + "/member", kept, path] { try Files.syncDirectory(directory) }
        }
        // Whatever is here now is of an interrupted start, and has no entry.
        for file in try logFiles() { try Files.remove("\(log)/\(file)") }
        try Files.makeDirectories(snap)
        try Files.removeContents(snap)
        try Files.syncDirectory(member)
        return kept
    }

    private func logFiles() throws(FileError) -> [String] { try Files.list(log).filter { (try? Files.kind("\(log)/\($0)")) != .directory } }
}
