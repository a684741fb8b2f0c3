import EtcdBase
import EtcdSystem
import EtcdWire

/// What a member has learnt of takeovers and of its history's descent, and the data that it puts aside to rejoin.
extension DataDirectory {
    private static func siteMemoryFile(inMember member: String) -> String { DataPaths(member: member).siteMemoryFile }

    /// Empty if there is no file. Nil if it is damaged.
    package func readSiteMemory() throws(FileError) -> Sitepb.Memory? {
        let isLost: Bool = try Files.kind(paths.siteMemoryFile) == nil
        guard !isLost || Files.stamp(paths.fenceFile) != nil && (try? WALReader.exists(paths.log)) == true else { return Sitepb.Memory() }
        return try Self.readMemory(isLost ? paths.fenceFile : paths.siteMemoryFile)
    }

    /// Nil unless the history was restored or forced. `member`: that folder of a data directory.
    package static func descent(inMember member: String) -> Sitepb.Descent? { (try? readMemory(siteMemoryFile(inMember: member)))?.descent }

    /// For a directory that a restore builds.
    package static func write(_ descent: Sitepb.Descent, inMember member: String) throws(FileError) {
        try write(Sitepb.Memory.with { $0.descent = descent }, inMember: member)
    }

    /// For data that is put back: the history with this fingerprint does not fence it. No member may run in `member`.
    package static func overrule(_ fingerprint: UInt64, inMember member: String) throws(FileError) {
        var memory: Sitepb.Memory = .init()
        if Files.stamp(siteMemoryFile(inMember: member)) != nil {
            guard let stored = try readMemory(siteMemoryFile(inMember: member)) else { return }
            memory = stored
        }
        memory.overruledRivals = (memory.overruledRivals.filter { $0 != fingerprint } + [fingerprint]).suffix(16)
        if memory.supersededAt != 0, memory.fencedBecause.isEmpty, memory.fencedBy.allSatisfy({ $0.fingerprint == fingerprint }) {
            (memory.supersededAt, memory.sharedRevision, memory.fencedBy) = (0, 0, [])
            try Files.removeTree(DataPaths(member: member).fenceFile)
        }
        try write(memory, inMember: member)
    }

    private static func write(_ memory: Sitepb.Memory, inMember member: String) throws(FileError) {
        let content: Bytes = memory.encoded()
        try Files.replace(siteMemoryFile(inMember: member), with: Bytes(sealed(content.span.array)))
    }

    private static func readMemory(_ path: String) throws(FileError) -> Sitepb.Memory? {
        let file: Bytes = try Files.read(path, bytesMax: 16 << 20)
        let bytes: [UInt8] = file.span.array
        let content: [UInt8] = Array(bytes.dropFirst(4))
        guard bytes == Self.sealed(content) else { return nil }
        return try? Sitepb.Memory(decoding: content)
    }

    package func write(_ memory: Sitepb.Memory) throws(FileError) {
        let content: Bytes = memory.encoded()
        try Files.replace(paths.siteMemoryFile, with: Bytes(Self.sealed(content.span.array)))
        let isFenced: Bool = !memory.fencedBecause.isEmpty || memory.supersededAt != 0
        guard isFenced else { return try Files.removeTree(paths.fenceFile) }
        try Files.replace(paths.fenceFile, with: Bytes(Self.sealed(content.span.array)))
    }

    package func removeSiteMemory() throws(FileError) {
        for file in [paths.fenceFile, paths.siteMemoryFile] where Files.stamp(file) != nil { try Files.remove(file) }
    }

    /// After its CRC-32C, big-endian.
    private static func sealed(_ content: [UInt8]) -> [UInt8] {
        let sum: UInt32 = CRC32C.checksum(content.rawSpan)
        return [24, 16, 8, 0].map { UInt8(truncatingIfNeeded: sum >> $0) } + content
    }

    /// Moves the database and the log to a data directory of their own inside this one, and returns where they are. After a crash the same call does
    /// the rest.
    package func putAside(as name: String) throws(FileError) -> [String] {
        let kept: String = "\(path)/\(name)"
        let places: [(from: String, to: String)] = try [\DataPaths.log, \.snap].map { key throws(FileError) in
            (paths[keyPath: key], try place(for: paths[keyPath: key], preferring: DataPaths(kept)[keyPath: key], name))
        }
        let mark: String = kept + "/.complete"
        if try Files.kind(mark) == nil {
            for (from, to) in places {
                for file in try files(in: from) { try Files.rename("\(from)/\(file)", to: "\(to)/\(file)") }
                for directory in [to, Files.directory(of: to), from] { try Files.syncDirectory(directory) }
            }
            try Files.syncDirectory(path)
            try Files.replace(mark, with: Bytes())
        }
        // Whatever is here now is of an interrupted start, and has no entry.
        for (from, _) in places { for file in try files(in: from) { try Files.remove("\(from)/\(file)") } }
        return places.map(\.to)
    }

    /// The files of a directory that is a mount point, or a link to one, can only move to a folder inside it.
    private func place(for directory: String, preferring preferred: String, _ name: String) throws(FileError) -> String {
        let (inside, probe): (String, String) = ("\(directory)/\(name)", "\(directory)/.probe")
        for folder in [directory, preferred] { try Files.makeDirectories(folder) }
        try Files.replace(probe, with: Bytes())
        let isMovable: Bool = (try? Files.rename(probe, to: preferred + "/.probe")) != nil
        try Files.remove(isMovable ? preferred + "/.probe" : probe)
        guard !isMovable else { return preferred }
        try Files.makeDirectories(inside)
        return inside
    }

    private func files(in directory: String) throws(FileError) -> [String] {
        try Files.list(directory).filter { (try? Files.kind("\(directory)/\($0)")) != .directory }
    }
}
